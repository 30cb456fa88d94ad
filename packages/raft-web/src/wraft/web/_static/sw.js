// Keeps the newest complete version of the site, so that its pages open without a network.
// The builder fills in the version, its pages, the files that they use, and those of each language.
const VERSION = "{{version}}";
/** @type {string[]} */
const PAGES = JSON.parse("{{pages}}");
/** @type {string[]} */
const FILES = JSON.parse("{{files}}");
/** @type {string[]} */
const CATALOGUES = JSON.parse("{{catalogues}}");
// Firefox reports no error if a connection ends early. A truncated file must never be cached.
/** @type {Record<string, string>} */
const DIGESTS = JSON.parse("{{digests}}");

const scope = registration.scope;
const name = scope + VERSION;
const VERSIONED = /^(pyodide|packages|static)\//;
const IMAGE = /\.(gif|jpe?g|png|svg|webp)$/;
// One local address serves many sites in turn, and each of them changes with every build.
const IS_LOCAL = /^((.+\.wraft\.)?localhost|127\.0\.0\.1|\[::1\])$/.test(location.hostname);
const TYPES = { css: "text/css", js: "text/javascript", mjs: "text/javascript" };

const isHtml = (response) => response.headers.get("Content-Type")?.startsWith("text/html");

// Hosts inject scripts into pages and minify them, so a digest would not match. Instead, a page's
// last element shows that it is complete and has this version.
async function fetchPage(path) {
  const response = await fetch(`${scope}${path}?${Math.random()}`, { cache: "no-store" }); // bypass CDNs
  const body = await response.blob();
  if (!(await body.text()).includes(`raft-end-${VERSION}`)) {
    throw new Error(`${scope}${path} is incomplete, or belongs to another version`);
  }
  // Browsers refuse to navigate to a response that was redirected.
  return new Response(body, { headers: response.headers });
}

async function fetchFile(path) {
  const integrity = DIGESTS[path];
  let response = await fetch(scope + path, { integrity }).catch(() => undefined);
  if (!response?.ok) {
    // A failed integrity check looks like a network error, so find out which it was.
    response = await fetch(scope + path, { cache: "reload" });
    // Some hosts answer with the front page instead of 404.
    if (!response.ok || isHtml(response)) {
      throw new Error(`${scope}${path} is missing`);
    }
    const hash = await crypto.subtle.digest("SHA-256", await response.clone().arrayBuffer());
    const digest = btoa(String.fromCharCode(...new Uint8Array(hash)));
    // Hosts recompress images, and a damaged one breaks nothing.
    if (!integrity.includes(digest) && !IMAGE.test(path)) {
      throw Object.assign(new Error(`${scope}${path} was altered`), { altered: path });
    }
  }
  const type = TYPES[path.split(".").pop()];
  // Caddy 2.10.1 and 2.10.2 send whole precompressed files with status 206, which a cache rejects.
  if (!type && response.status === 200) return response;
  const headers = new Headers(response.headers);
  // The cache would keep a wrong type even after the host is repaired.
  if (type) headers.set("Content-Type", `${type}; charset=utf-8`);
  return new Response(response.body, { headers });
}

// The settings have no digest, so parsing them shows that they are complete.
async function fetchSettings(signal) {
  const url = `${scope}site.json`;
  const response = await fetch(url, { cache: "no-cache", redirect: "manual", signal });
  const needsLogin =
    response.type === "opaqueredirect" ||
    [401, 403].includes(response.status) ||
    (response.ok && isHtml(response));
  if (!response.ok || needsLogin) {
    throw Object.assign(new Error(`${url} is missing or redirected`), { needsLogin });
  }
  return new Response(JSON.stringify(await response.json()));
}

// Returns this version's catalogues for the languages that pages have used (catalogue.mjs).
async function usedCatalogues() {
  const place = `${scope}languages/`;
  const used = (await caches.has(place)) ? await (await caches.open(place)).keys() : [];
  const fileName = (url) => url.slice(url.lastIndexOf("/"));
  return CATALOGUES.filter((path) => used.some(({ url }) => fileName(url) === fileName(path)));
}

// Adds what the cache lacks. If that fails, the next attempt continues where this one stopped.
async function fillCache() {
  const cache = await caches.open(name);
  const cached = new Set((await cache.keys()).map(({ url }) => url));
  const isMissing = (path) => !cached.has(new URL(scope + path).href);
  const pages = PAGES.filter(isMissing);
  await Promise.all(pages.map(async (path) => cache.put(scope + path, await fetchPage(path))));
  if (isMissing("site.json")) await cache.put(`${scope}site.json`, await fetchSettings());
  const add = async (path) =>
    cache.put(scope + path, (await caches.match(scope + path)) ?? (await fetchFile(path)));
  for (const path of FILES.filter(isMissing)) await add(path);
  // Last, because the user may choose a language meanwhile.
  for (const path of (await usedCatalogues()).filter(isMissing)) await add(path);
}

// A partial site is useless, and must not take up space that the user's data needs.
async function giveUp(error) {
  if (error.name === "QuotaExceededError") await caches.delete(name);
  if (error.altered) await tellWindows(error.altered);
  throw error;
}

async function tellWindows(altered) {
  for (const window of await clients.matchAll({ includeUncontrolled: true })) {
    if (window.url.startsWith(scope)) window.postMessage({ version: VERSION, altered });
  }
}

// Each window holds a lock with the name of its version.
async function removeUnused() {
  const used = (await navigator.locks.query()).held.map((lock) => lock.name);
  for (const other of await caches.keys()) {
    // No window uses the next version yet, and its worker would not notice the loss of its cache.
    if (registration.installing || registration.waiting) return;
    const ours = other.startsWith(scope) && !other.includes("/", scope.length);
    if (ours && other !== name && !used.includes(other)) await caches.delete(other);
  }
}

// The owner of the site may change its settings without a new version.
async function settings(request) {
  const cache = await caches.open(name);
  try {
    const response = await fetchSettings(AbortSignal.timeout(3000));
    await cache.put(request, response.clone()).catch(() => {}); // the storage may be full
    return response;
  } catch ({ needsLogin }) {
    const found = await cache.match(request);
    if (!needsLogin) return found ?? fetch(request);
    const headers = { "Wraft-Login": "required" }; // for login.mjs
    return new Response(found?.body, { headers, status: found ? 200 : 401 });
  }
}

async function page(request, path) {
  const current = IS_LOCAL && (await fetch(request).catch(() => undefined));
  if (current) return current;
  const found = await caches.match(scope + path, { cacheName: name });
  if (!found) return fetch(request);
  const { origin, pathname, search } = new URL(request.url);
  return origin + pathname === scope + path ? found : Response.redirect(scope + path + search);
}

// A file that few pages need is cached on first use.
async function versioned(request, path) {
  const found = await caches.match(request);
  if (found) return found;
  if (!(path in DIGESTS)) return fetch(request); // It cannot be checked, and may be a login page.
  const response = await fetchFile(path);
  const copy = response.clone();
  caches.open(name).then((cache) => cache.put(request, copy));
  return response;
}

// Whether a URL starts a login (login.mjs), or ends one as the callback of OAuth.
function isLogin(url) {
  const { searchParams } = new URL(url);
  return searchParams.has("login") || (searchParams.has("code") && searchParams.has("state"));
}

addEventListener("install", (event) =>
  event.waitUntil(fillCache().then(() => skipWaiting(), giveUp)),
);
// The page of a first visit needs the cache too, because its view may import more modules later.
addEventListener("activate", (event) => event.waitUntil(clients.claim().finally(tellWindows)));
addEventListener("message", ({ ports }) => ports[0]?.postMessage(VERSION));
addEventListener("fetch", (event) => {
  const { request } = event;
  const path = request.url.slice(scope.length).replace(/[?#].*/, "");
  if (request.method !== "GET" || !request.url.startsWith(scope) || isLogin(request.url)) return;
  // Some hosts redirect "todo/" to "todo" or "todo/index.html", which people then bookmark.
  const folder = PAGES.find((page) =>
    [page, page.slice(0, -1), `${page}index.html`].includes(path),
  );
  if (folder !== undefined) {
    event.respondWith(page(request, folder));
    event.waitUntil(removeUnused());
    event.waitUntil(fillCache().catch(giveUp)); // Any app on this origin can delete the cache.
  } else if (VERSIONED.test(path)) {
    event.respondWith(versioned(request, path));
  } else if (path === "site.json") {
    event.respondWith(settings(request));
  } else if (IS_LOCAL) {
    // The demo caches what it links to, because it asks its visitor to stop the server.
    event.respondWith(fetch(request).catch(() => caches.match(request)));
  }
});
