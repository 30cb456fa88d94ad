// Starts Python with the files that the builder packed (builder/archives.py).
// Only this file uses undocumented parts of Pyodide. It runs in pages, workers and Node.js.

const TABLE_STEP = 64;

// Makes the URLs of a configuration absolute.
export function resolve(config, base) {
  const absolute = (path) => new URL(path, base).href;
  const { pyodide, snapshot, shared, own, left_out } = config;
  return {
    ...config,
    pyodide: absolute(pyodide),
    snapshot: snapshot && absolute(snapshot),
    shared: shared.map(absolute),
    own: own.map(absolute),
    left_out: left_out.map(absolute),
  };
}

// --- downloads ----------------------------------------------------------------------------------

export async function download(url) {
  const response = await fetch(url).catch((error) => {
    throw new Error(`${url} (${error.message})`);
  });
  if (!response.ok) throw new Error(`${url} (${response.status})`);
  return response;
}

// The large files are stored with gzip, so they are small on any web server. One that knows the
// .br and .gz files beside them lets the browser decompress them.
export async function isGzip(response) {
  const reader = response.clone().body.getReader();
  const { value } = await reader.read();
  reader.cancel().catch(() => {}); // the reader of the response gets the error too
  return value?.[0] === 0x1f;
}

async function plain(response) {
  // Browsers cache the machine code of WebAssembly only for the original response.
  const headers = { "Content-Type": "application/wasm" };
  if (await isGzip(response)) {
    return new Response(response.body.pipeThrough(new DecompressionStream("gzip")), { headers });
  }
  const hasType = response.headers.get("Content-Type") === headers["Content-Type"];
  return hasType ? response : new Response(response.body, { headers });
}

// Not with `isGzip`: its clone would take the body through the main thread in small pieces.
async function bytesOf(response) {
  const bytes = new Uint8Array(await response.arrayBuffer());
  return bytes[0] === 0x1f ? bytesOf(await plain(new Response(bytes))) : bytes;
}

// Runs pyodide.asm.mjs, and returns its export. It may arrive with gzip, so `import` cannot read it;
// and the Content-Security-Policy allows no script from a blob.
async function evaluate(response) {
  const source = new TextDecoder()
    .decode(await bytesOf(response))
    .replaceAll("import.meta.url", '""') // only for Node.js, and for a default that Pyodide replaces
    .replace("export default ", "return ");
  return { default: Function(`"use strict";${source}`)() };
}

// Splits an archive: a line of JSON with names and sizes, then the contents.
function split(bytes) {
  let at = bytes.indexOf(10) + 1;
  const sizes = JSON.parse(new TextDecoder().decode(bytes.subarray(0, at)));
  return Object.entries(sizes).map(([name, size]) => {
    const start = at;
    at += size;
    return [name, bytes.subarray(start, at)];
  });
}

const unpack = async (urls, read) =>
  (await Promise.all(urls.map(async (url) => split(await bytesOf(await read(url)))))).flat();

// A blocking request can only return text. This character set preserves all bytes.
function fetchNow(url) {
  const request = new XMLHttpRequest();
  request.open("GET", url, false);
  request.overrideMimeType("text/plain; charset=x-user-defined");
  request.send();
  if (request.status !== 200) throw new Error(`${url} (${request.status})`);
  const text = request.responseText;
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

// --- Pyodide ------------------------------------------------------------------------------------

// Puts files where Python finds them. With `link`, extension modules are linked now rather than on
// import, so that their addresses match the snapshot and another thread compiles them.
async function place({ API, ENV, FS }, files, link) {
  const library = API.sitePackages.replace(/[^/]*$/, "");
  ENV.PYTHONPATH = library;
  const made = new Set();
  for (const [name, content] of files) {
    const [, folder, file] = /^(.*)\/(.*)$/.exec(library + name);
    if (!made.has(folder)) FS.mkdirTree(folder);
    made.add(folder);
    if (link && file.endsWith(".so")) {
      await FS.preloadFile(folder, file, content.slice(), true, true);
    } else FS.writeFile(library + name, content, { canOwn: true });
  }
}

// An entry of the table lets Python call functions with a wrong signature; without it, it takes a
// detour through JavaScript. Each browser needs its own, not the one in the snapshot.
const trampolinePlace = (module) =>
  (module.__PyRuntime + module.HEAP32[module.__PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET >> 2]) >> 2;

// Starts Pyodide with the shared files. They may still be downloading.
async function load({ pyodide, abi }, shared, read, options) {
  const url = `${pyodide}pyodide.asm.wasm`;
  const inNode = globalThis.process?.versions?.node; // there Pyodide reads its own folder
  const [{ loadPyodide }, { default: create }, wasm] = await Promise.all([
    import(`${pyodide}pyodide.mjs`),
    inNode ? import(`${pyodide}pyodide.asm.mjs`) : read(`${pyodide}pyodide.asm.mjs`).then(evaluate),
    inNode ? undefined : read(url).then(plain),
  ]);
  // Pyodide has no option for the WebAssembly. It fetches it before it calls createPyodideModule.
  const { fetch } = globalThis;
  globalThis.fetch = (request, options) =>
    `${request}` === url ? Promise.resolve(wasm) : fetch(request, options);
  // If the WebAssembly does not compile, Pyodide only logs a warning, and waits forever.
  const { instantiateStreaming } = WebAssembly;
  const failure = new Promise((_, reject) => {
    WebAssembly.instantiateStreaming = (...args) => {
      WebAssembly.instantiateStreaming = instantiateStreaming;
      const result = instantiateStreaming(...args);
      result.catch((error) => reject(new Error(`${url} (${error.message})`)));
      return result;
    };
  });
  let trampoline;
  const prepare = async (module) => {
    module.addRunDependency("files");
    trampoline = module.HEAP32[trampolinePlace(module)];
    // Pyodide copies a snapshot into its first memory, even if that is smaller.
    const size = options._loadSnapshot?.byteLength ?? 0;
    if (size > module.HEAP8.length) module.growMemory(size);
    // In some browsers Pyodide has one more entry in the table than in others.
    module.wasmTable.grow(TABLE_STEP - (module.wasmTable.length % TABLE_STEP));
    module.tableLength = module.wasmTable.length;
    await place(module, await shared, true);
    module.removeRunDependency("files");
  };
  const loading = loadPyodide({
    indexURL: pyodide,
    lockFileContents: { info: { abi_version: abi }, packages: {} }, // no packages of Pyodide
    stdLibURL: import.meta.url, // Pyodide needs some file here; the library is in the archives
    createPyodideModule(settings) {
      globalThis.fetch = fetch;
      settings.preRun.push(prepare);
      return create(settings);
    },
    ...options,
  });
  const python = await Promise.race([failure, loading]);
  python._module.HEAP32[trampolinePlace(python._module)] = trampoline;
  return python;
}

// --- the snapshot -------------------------------------------------------------------------------

// Returns the memory of a Python that has imported the module `config.preloaded`.
export async function makeSnapshot(config, read = download) {
  const python = await load(config, unpack(config.shared, read), read, {
    env: { _: "python" }, // no path of this machine
    _sysExecutable: "python",
    _makeSnapshot: true,
  });
  python.runPython(`
import gc, sys, ${config.preloaded}
sys.path_importer_cache.clear()  # pages have more files
gc.collect()`);
  python.globals.set("_table_length", python._module.tableLength);
  // Pyodide runs Python before `load` can correct this, and an iPad's page lacks its worker's entry.
  python._module.HEAP32[trampolinePlace(python._module)] = 0;
  return python.makeMemorySnapshot();
}

// The browser keeps one snapshot for each site, under a URL that identifies its inputs.
const snapshots = ({ snapshot }) => caches.open(new URL("../../snapshot/", snapshot).href);

// Makes the snapshot and stores it, unless the browser has it. It takes seconds: call it in a worker.
export const storeSnapshot = (config) =>
  navigator.locks.request(config.snapshot, async () => {
    const cache = await snapshots(config);
    if (await cache.match(config.snapshot)) return;
    const snapshot = await makeSnapshot(config); // not compressed: that would slow down each start
    for (const earlier of await cache.keys()) await cache.delete(earlier);
    await cache.put(config.snapshot, new Response(snapshot));
  });

// Returns undefined if there is no snapshot that works.
async function fromSnapshot(config, shared, read) {
  let cache;
  try {
    if (!config.snapshot) return undefined;
    if (!config.has_snapshot) cache = await snapshots(config);
    const response = await (cache ? cache.match(config.snapshot) : read(config.snapshot));
    if (!response) return undefined;
    const python = await load(config, shared, read, { _loadSnapshot: await bytesOf(response) });
    // WebKit has about 1000 more entries than Node.js, so function pointers would be wrong there.
    if (python.globals.get("_table_length") !== python._module.tableLength) {
      throw new Error("It was made by another JavaScript engine.");
    }
    // Otherwise all pages would generate the same random numbers.
    python.runPython("import random; random.seed()");
    performance.mark("raft-snapshot");
    return python;
  } catch (error) {
    console.warn("Python starts without its snapshot.", error);
    cache?.delete(config.snapshot);
    return undefined;
  }
}

// `config` is what builder/site.py describes, with absolute URLs.
export async function startPython(config, read = download) {
  const shared = unpack(config.shared, read);
  const start = async () => {
    const restored = await fromSnapshot(config, shared, read);
    if (restored) return restored;
    const python = await load(config, shared, read, {});
    performance.mark("raft-python");
    return python;
  };
  const [python, own] = await Promise.all([start(), unpack(config.own, read), shared]);
  await place(python._module, own, false);
  // For builder/sitecustomize.py.
  const fetchTo = (path) => {
    const url = config.left_out.find((archive) =>
      archive.endsWith(path.slice(path.lastIndexOf("/"))),
    );
    python.FS.writeFile(path, fetchNow(url), { canOwn: true });
  };
  python.registerJsModule("wraft_left_out", { fetchTo });
  performance.mark("raft-packages");
  return python;
}
