// Saves the memory of a Python that has imported a module:
// node snapshot.mjs PYODIDE < { abi, stdlib, folder, preloaded }. See archives.py.
import { readFile, writeFile } from "node:fs/promises";
import { text } from "node:stream/consumers";
import { deflateSync, inflateSync } from "node:zlib";

import { linking, place, split, trampoline } from "../static/python.mjs";

process.env.TZ = "UTC"; // the same on every machine
const [pyodide] = process.argv.slice(2);
const { abi, stdlib, folder, preloaded } = JSON.parse(await text(process.stdin));
const { linked, others } = split(inflateSync(await readFile(`${folder}/shared`)));
const { loadPyodide } = await import(`${pyodide}/pyodide.mjs`);
const python = await loadPyodide({
  stdLibURL: stdlib,
  lockFileContents: { info: { abi_version: abi }, packages: {} },
  env: { _: "python" }, // no path of this machine
  createPyodideModule: linking(`${pyodide}/pyodide.asm.mjs`, linked, () => {}),
  _sysExecutable: "python",
  _makeSnapshot: true,
});
place(python, await readFile(`${folder}/ahead`), others);
python.runPython(`
import sys
sys.path.append("/lib/site-modules.zip")
import ${preloaded}
`);
// Pages have a zip with less bytecode in this place, and Python remembers positions in it.
place(python, await readFile(`${folder}/modules`), []);
python.runPython(`
import gc, zipimport
zipimport._zip_directory_cache.pop("/lib/site-modules.zip")
zipimport.zipimporter("/lib/site-modules.zip")
gc.collect()
`);
trampoline.set(python._module, 0);
const memory = python.makeMemorySnapshot();
await writeFile(`${folder}/snapshot`, deflateSync(memory, { level: 9 }));
process.exit(0); // the timers of Pyodide would keep the process alive
