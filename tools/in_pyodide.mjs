// Runs a module of this repository in Pyodide: see tools/in_pyodide.py.
//
//   node in_pyodide.mjs REPOSITORY WHEELS MODULE [ARGUMENT...]
//
// WHEELS is a folder of unpacked wheels. The event loop is the one that pages use.

import { loadPyodide } from "pyodide";

const [repository, wheels, module, ...rest] = process.argv.slice(2);
const pyodide = await loadPyodide();
pyodide.mountNodeFS("/repo", repository);
pyodide.mountNodeFS("/site", wheels);
pyodide.FS.chdir("/repo");
let code = 1;
try {
  pyodide.runPython(`
import glob, sys
sys.path[:0] = ["/repo", *glob.glob("/repo/*/*/src"), "/site"]
sys.dont_write_bytecode = True
from wraft.web._shell.runtime.pyodide_event_loop import install
install()
`);
  code = (await pyodide.pyimport(module).main(pyodide.toPy(rest))) ?? 0;
} catch (error) {
  console.error(error.message); // the traceback, if it is an error in Python
}
process.exit(code); // otherwise Pyodide's event loop would keep the process alive
