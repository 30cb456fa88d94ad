// Keeps the newest complete version of the site, so that its pages open without a network.
// The builder fills in the version, its pages with their digests, and the files that they use.
const VERSION = "{{version}}";
const PAGES = {{pages}};
const FILES = {{files}};
// Firefox reports no error if a connection ends early. A truncated file must never be cached.
const DIGESTS = {{digests}};

const scope = registration.scope;
const name = scope + VERSION;
const VERSIONED = /^(pyodide|packages|static)\//;

const checked = (path) => new Request(scope + path, { integrity: DIGESTS[path] });

// Each step is idempotent: if the site is not complete yet, the browser tries again later.
async function install() {
  const cache = await caches.open(name);
  const pages = Object.entries(PAGES).map(
    // A different digest means that the web server has another version of this page.
    ([path, integrity]) => new Request(scope + path, { integrity, cache: "no-cache" }),
  );
  await cache.addAll([...pages, new Request(`${scope}site.json`, { cache: "no-cache" })]);
  for (const path of FILES) {
    const kept = await caches.match(scope + path);
    await (kept ? cache.put(scope + path, kept) : cache.add(checked(path)));
  }
  await skipWaiting();
}

// A partial site is useless, and must not take up space that the user's data needs.
async function giveUp(error) {
  if (error.name === "QuotaExceededError") await caches.delete(name);
  throw error;
}

async function tellWindows() {
  for (const window of await clients.matchAll({ includeUncontrolled: true })) {
    window.postMessage({ version: VERSION });
  }
}

// Each window holds a lock with the name of its version.
async function removeUnused() {
  const used = (await navigator.locks.query()).held.map((lock) => lock.name);
  for (const other of await caches.keys()) {
    const ours = other.startsWith(scope) && !other.includes("/", scope.length);
    if (ours && other !== name && !used.includes(other)) await caches.delete(other);
  }
}

// The owner of the site may change its settings without a new version.
async function settings(request) {
  const cache = await caches.open(name);
  const signal = AbortSignal.timeout(3000);
  const response = await fetch(request, { signal }).catch(() => Response.error());
  if (!response.ok) return (await cache.match(request)) ?? response;
  await cache.put(request, response.clone()).catch(() => {}); // the storage may be full
  return response;
}

const kept = async (request, from) => (await from.match(request)) ?? fetch(request);

// A file that few pages need is cached on first use.
async function versioned(request, path) {
  const found = await caches.match(request);
  if (found) return found;
  const response = await fetch(path in DIGESTS ? checked(path) : request);
  const copy = response.clone();
  if (response.ok) caches.open(name).then((cache) => cache.put(request, copy));
  return response;
}

addEventListener("install", (event) => event.waitUntil(install().catch(giveUp)));
addEventListener("activate", (event) => event.waitUntil(tellWindows()));
addEventListener("message", ({ ports }) => ports[0]?.postMessage(VERSION));
addEventListener("fetch", (event) => {
  const { request } = event;
  const path = request.url.slice(scope.length).replace(/[?#].*/, "");
  if (request.method !== "GET" || !request.url.startsWith(scope)) return;
  if (path in PAGES) {
    event.respondWith(caches.open(name).then((cache) => kept(scope + path, cache)));
    event.waitUntil(removeUnused());
  } else if (VERSIONED.test(path)) {
    event.respondWith(versioned(request, path));
  } else if (path === "site.json") {
    event.respondWith(settings(request));
  }
});
