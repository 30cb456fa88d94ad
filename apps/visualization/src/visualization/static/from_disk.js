// Lets the page run when it is opened from disk, where browsers block modules and `fetch` but allow
// classic scripts like this one. Each file is therefore also wrapped in a script that calls addFile.
{
  const files = new Map();
  const waiting = [];

  const read = async (place, type, content) => {
    const { body } = await fetch(`data:application/gzip;base64,${content}`);
    const response = new Response(body.pipeThrough(new DecompressionStream("gzip")));
    const url = new URL(place, document.baseURI);
    // A module in a blob cannot resolve relative imports.
    const data = place.startsWith("static/")
      ? (await response.text()).replaceAll('from "./', `from "${new URL(".", url)}`)
      : await response.arrayBuffer();
    files.set(url.href, new Blob([data], { type }));
  };
  globalThis.addFile = (...file) => waiting.push(read(...file));

  const load = (src) =>
    new Promise((resolve, reject) => {
      document.head.append(
        Object.assign(document.createElement("script"), { src, onload: resolve, onerror: reject }),
      );
    });

  const start = async (scripts, first) => {
    await Promise.all(scripts.map(load));
    await Promise.all(waiting);
    const imports = {};
    for (const [url, file] of files) {
      if (url.endsWith(".mjs")) imports[url] = URL.createObjectURL(file);
    }
    const map = Object.assign(document.createElement("script"), {
      type: "importmap",
      text: JSON.stringify({ imports }),
    });
    document.head.append(map);
    const fetchOther = globalThis.fetch;
    globalThis.fetch = async (url, options) =>
      files.has(String(url)) ? new Response(files.get(String(url))) : fetchOther(url, options);
    await import(new URL(first, document.baseURI).href);
  };

  if (location.protocol === "file:") {
    const { scripts, first } = document.currentScript.dataset;
    addEventListener("DOMContentLoaded", () => start(scripts.split(" "), first));
  }
}
