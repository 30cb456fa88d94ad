// Compiles Python modules with the Python that runs in pages: node compile.mjs PYODIDE < JOBS
// archives.py has the format of JOBS.
import { readFile, writeFile } from "node:fs/promises";
import { text } from "node:stream/consumers";

const COMPILE = `
import ast, builtins, importlib.util, json, marshal, re, sys, zipfile

UNCHECKED_HASH = importlib.util.MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)

# Each annotated function has a second code object. In these packages, only the annotations of
# classes, constructors, commands and apply are ever read. Forms read those of wraft.web's handlers.
UNINSPECTED = re.compile("/site-packages/wraft/(core|storage|transport)/")
PLAIN_DECORATORS = {"property", "staticmethod", "classmethod"}

def drop_annotations(function):
    decorators = set(map(ast.unparse, function.decorator_list))
    if function.name not in ("__init__", "apply") and decorators <= PLAIN_DECORATORS:
        function.returns = None
        for node in ast.iter_child_nodes(function.args):
            if isinstance(node, ast.arg):
                node.annotation = None

def bytecode(source, path, lean):
    optimize = 2 if lean else 0
    if lean and "/site-packages/" in path:
        tree = ast.parse(source)
        if re.search(rb"\\bassert\\b", source):
            optimize = 0  # The level that drops docstrings would drop these checks too.
            for node in ast.walk(tree):
                if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
                    node.value.value = None
        if UNINSPECTED.search(path):
            for node in ast.walk(tree):
                if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
                    drop_annotations(node)
        source = tree
    code = compile(source, path, "exec", dont_inherit=True, optimize=optimize)
    return UNCHECKED_HASH + marshal.dumps(code)

def compile_all(base, lean):
    with zipfile.ZipFile("/source.zip") as source, zipfile.ZipFile("/target.zip", "w") as target:
        def put(name, data):
            target.writestr(zipfile.ZipInfo(name), data, zipfile.ZIP_DEFLATED)

        errors = {}
        for name in sorted(source.namelist()):
            data = source.read(name)
            # These modules of anyio read their own sources.
            stays = lean and name in ("anyio/__init__.py", "anyio/abc/__init__.py")
            try:
                code = name.endswith(".py") and not stays and bytecode(data, f"{base}/{name}", lean)
            except (SyntaxError, ValueError) as error:
                code = None  # It may be for another Python: see page_python.py.
                errors[name] = getattr(error, "lineno", 1) or 1, getattr(error, "msg", str(error))
            if not (code and lean):
                put(name, data)
            if code:
                folder, _, file = name.rpartition("/")
                cached = f"{folder}/__pycache__/{file[:-3]}.{sys.implementation.cache_tag}.pyc"
                put(f"{name}c" if lean else cached.lstrip("/"), code)
        if not lean:
            put("python.json", json.dumps({"errors": errors, "builtins": dir(builtins)}))

compile_all
`;

const [pyodide] = process.argv.slice(2);
const { loadPyodide } = await import(`${pyodide}/pyodide.mjs`);
// Without the columns of each instruction. Tracebacks still have the lines.
const python = await loadPyodide({ env: { PYTHONNODEBUGRANGES: "1" } });
const compileAll = python.runPython(COMPILE);
for (const { source, target, base, lean } of JSON.parse(await text(process.stdin))) {
  python.FS.writeFile("/source.zip", await readFile(source));
  compileAll(base, lean);
  await writeFile(target, python.FS.readFile("/target.zip"));
}
process.exit(0); // the timers of Pyodide would keep the process alive
