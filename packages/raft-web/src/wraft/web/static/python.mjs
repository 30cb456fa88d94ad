// Starts Python with the files that the builder packed. All URLs are absolute.
// Only this file and the builder's snapshot.mjs use undocumented parts of Pyodide.

const MODULES = "/lib/site-modules.zip";
const TABLE_STEP = 64;

async function download(url, signal) {
  const response = await fetch(url, { signal });
  if (!response.ok) throw new Error(`${url} (${response.status})`);
  return response;
}

const inflate = ({ body }) => new Response(body.pipeThrough(new DecompressionStream("deflate")));

// Splits an archive: a line of JSON with names and sizes, then the contents.
export function split(buffer) {
  const bytes = new Uint8Array(buffer);
  let at = bytes.indexOf(10) + 1;
  const { sizes, linked } = JSON.parse(new TextDecoder().decode(bytes.subarray(0, at)));
  const contents = Object.entries(sizes).map(([name, size]) => [name, bytes.slice(at, (at += size))]);
  return {
    linked: contents.filter(([name]) => linked.includes(name)),
    others: contents.filter(([name]) => !linked.includes(name)),
  };
}

// Loads Pyodide's WebAssembly and links extension modules before Python starts, not at their import.
// So they are at the same addresses as in the snapshot, and another thread compiles them.
// `seen` gets the module before that.
export const linking = (asm, linked, seen) => async (settings) => {
  const { default: create } = await import(asm);
  settings.preRun.push(async (module) => {
    module.addRunDependency("linked");
    seen(module);
    await link(module, await linked);
    module.removeRunDependency("linked");
  });
  return create(settings);
};

async function link({ API, FS, wasmTable }, linked) {
  // In some browsers Pyodide has one more entry in the table than in others.
  wasmTable.grow(TABLE_STEP - (wasmTable.length % TABLE_STEP));
  for (const [name, content] of linked) {
    const [, folder, file] = /^(.*)\/(.*)$/.exec(`${API.sitePackages}/${name}`);
    FS.mkdirTree(folder);
    await FS.preloadFile(folder, file, content, true, true);
  }
}

// That entry lets Python call functions with a wrong signature; without it, it takes a detour through
// JavaScript. Each browser needs its own, not the one in the snapshot.
export const trampoline = {
  get: (module) => module.HEAP32[trampolinePlace(module)],
  set: (module, value) => (module.HEAP32[trampolinePlace(module)] = value),
};

const trampolinePlace = (module) =>
  (module.__PyRuntime + module.HEAP32[module.__PyEM_EMSCRIPTEN_TRAMPOLINE_OFFSET >> 2]) >> 2;

// Puts the packages where Python finds them.
export function place({ FS, _api }, modules, others) {
  FS.writeFile(MODULES, new Uint8Array(modules));
  for (const [name, content] of others) {
    const path = `${_api.sitePackages}/${name}`;
    FS.mkdirTree(path.replace(/\/[^/]*$/, ""));
    FS.writeFile(path, content);
  }
}

// Fetches the standard library after the page has started: the snapshot has the parts that pages
// need. An import that needs more before that blocks the page until the library is there.
function libraryComesLater({ FS, _api }, url, read) {
  const [major, minor] = _api.pyVersionTuple;
  const { node } = FS.lookupPath(`/lib/python${major}${minor}.zip`);
  const arrived = (bytes) => {
    Object.defineProperty(node, "contents", { value: bytes });
    Object.defineProperty(node, "usedBytes", { value: bytes.length });
    return node;
  };
  const stop = new AbortController();
  const now = () => {
    // Browsers answer two requests for a file one after the other. The blocked page could not finish
    // the first, so the second would wait forever.
    stop.abort();
    return arrived(fetchNow(url));
  };
  Object.defineProperty(node, "contents", { configurable: true, get: () => now().contents });
  Object.defineProperty(node, "usedBytes", { configurable: true, get: () => now().usedBytes });
  const fetchLater = async () => {
    if (stop.signal.aborted) return;
    const response = await read(url, stop.signal);
    arrived(new Uint8Array(await response.arrayBuffer()));
  };
  const failed = (error) => stop.signal.aborted || console.warn("The standard library is not loaded yet.", error);
  setTimeout(() => fetchLater().catch(failed), 1000);
}

// A blocking request can only return text. This character set preserves all bytes.
function fetchNow(url) {
  const request = new XMLHttpRequest();
  request.open("GET", url, false);
  request.overrideMimeType("text/plain; charset=x-user-defined");
  request.send();
  if (request.status !== 200) throw new Error(`${url} (${request.status})`);
  return Uint8Array.from(request.responseText, (character) => character.charCodeAt(0) & 255);
}

// Starts from the memory of a Python that has imported most modules.
async function fromSnapshot(load, memory, library, read) {
  try {
    // Pyodide needs some file in place of the library: any small one.
    const python = await load({ _loadSnapshot: await memory, stdLibURL: import.meta.url });
    libraryComesLater(python, library, read);
    // Otherwise all pages would draw the same numbers.
    python.runPython("import random; random.seed()");
    performance.mark("raft-snapshot");
    return python;
  } catch (error) {
    console.warn("Python starts without its snapshot.", error);
    return undefined;
  }
}

async function fromNothing(load, library) {
  const python = await load({ stdLibURL: library });
  python.runPython(`import sys; sys.path.append("${MODULES}")`);
  performance.mark("raft-python");
  return python;
}

export async function startPython(
  { pyodide, abi, snapshot, library, modules, files },
  read = download,
) {
  const memory = read(snapshot).then((response) => inflate(response).arrayBuffer());
  memory.catch(() => {}); // fromSnapshot handles the error
  const zipped = read(modules).then((response) => response.arrayBuffer());
  const packages = read(files).then(async (response) => split(await inflate(response).arrayBuffer()));
  const { loadPyodide } = await import(`${pyodide}pyodide.mjs`);
  const linked = packages.then((parts) => parts.linked);
  const load = async (options) => {
    let fitting;
    const seen = (module) => {
      fitting = trampoline.get(module);
      // Pyodide copies a snapshot into its first memory, even if that is smaller.
      const size = options._loadSnapshot?.byteLength ?? 0;
      if (size > module.HEAP8.length) module.growMemory(size);
    };
    const python = await loadPyodide({
      indexURL: pyodide,
      lockFileContents: { info: { abi_version: abi }, packages: {} }, // no packages of Pyodide
      createPyodideModule: linking(`${pyodide}pyodide.asm.mjs`, linked, seen),
      ...options,
    });
    trampoline.set(python._module, fitting);
    return python;
  };
  const python =
    (await fromSnapshot(load, memory, library, read)) ?? (await fromNothing(load, library));
  place(python, await zipped, (await packages).others);
  performance.mark("raft-packages");
  return python;
}
