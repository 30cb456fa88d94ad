// Finds the modules that code imports: node trace.mjs PYODIDE < { stdlib, packages, programs, target }
// Each program is a list of statements; the first is the shell. Writes a JSON list of names for each.
import { writeFile } from "node:fs/promises";
import { text } from "node:stream/consumers";

const TRACE = `
import _imp, sys
sys.dont_write_bytecode = True
asked = set(sys.modules)

class Recorder:
    """Also sees imports that fail half way, which must fail in the same way in the page."""
    def find_spec(name, path, target=None):
        asked.add(name)

class Anything:
    """Stands for what only a browser has."""
    __path__ = ()
    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        return self
    def __call__(self, *arguments, **named):
        return self

def run(statements, optional):
    for statement in statements:
        try:
            exec(statement, {})
        except optional:
            pass
    found = sorted(name for name in asked if not _imp.is_frozen(name))
    asked.clear()
    return found

def trace(shell, *apps):
    sys.path_importer_cache.clear()
    sys.meta_path.insert(0, Recorder)
    sys.modules["js"] = Anything()
    found = [run(shell, ())]
    shared = set(sys.modules)
    for app in apps:
        found.append(run(app, (Exception, SystemExit)))  # the page will report those that matter
        for name in set(sys.modules) - shared:  # the next app must import it again
            module = sys.modules.pop(name)
            parent, _, child = name.rpartition(".")
            if parent in shared and vars(sys.modules[parent]).get(child) is module:
                delattr(sys.modules[parent], child)
    return __import__("json").dumps(found)

trace
`;

const { stdlib, packages, programs, target } = JSON.parse(await text(process.stdin));
const { loadPyodide } = await import(`${process.argv[2]}/pyodide.mjs`);
const python = await loadPyodide({ stdLibURL: stdlib });
python.mountNodeFS(python._api.sitePackages, packages);
try {
  await writeFile(target, python.runPython(TRACE)(...programs));
} catch (error) {
  console.error(error.message); // Node.js would print a very long line of Pyodide
  process.exit(1);
}
process.exit(0); // the timers of Pyodide would keep the process alive
