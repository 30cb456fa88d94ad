// Starts Python and the shell (wraft.web.shell.shell), or says why it cannot.
import { keepSite } from "./keep_site.mjs";
import { startPython } from "./python.mjs";
import { mount } from "./view.mjs";

const root = document.documentElement;
const config = JSON.parse(document.getElementById("raft-config").textContent);
const field = (name) => document.querySelector(`[data-field="${name}"]`);

class CannotRun extends Error {
  constructor(sentence, hint) {
    super(sentence);
    this.hint = hint;
  }
}

function checkBrowser() {
  const current = "Use a current Chromium, Chrome, Edge or Firefox.";
  if (!window.isSecureContext) {
    throw new CannotRun(
      `${location.host} has no secure connection, which this page needs.`,
      "Open this page over https://, or on a host name that ends in .localhost.",
    );
  }
  if (typeof WebAssembly !== "object") {
    throw new CannotRun("This browser has no WebAssembly, which this page needs.", current);
  }
  if (typeof RTCPeerConnection !== "function") {
    throw new CannotRun(
      "This browser has no WebRTC, so it cannot connect to other devices.",
      current,
    );
  }
  if (!navigator.locks) {
    throw new CannotRun(
      "This browser has no Web Locks, so two tabs could overwrite each other's data.",
      current,
    );
  }
  try {
    window.localStorage.getItem("wraft-web");
    window.sessionStorage.length;
    window.indexedDB.open;
  } catch {
    throw new CannotRun(
      "This browser does not let the page store anything.",
      "Allow cookies and site data for this page, or leave private browsing, then try again.",
    );
  }
}

const missing = (what) =>
  new CannotRun(
    `A part of this page was not loaded: ${what}.`,
    "Check your connection, then try again.",
  );

// Requests a file again that seems to have failed: not every browser reports the status.
async function makeSure(url, fail) {
  try {
    const { ok, status } = await fetch(url, { method: "HEAD", cache: "no-store" });
    if (!ok) fail(missing(`${url} (${status})`));
  } catch (error) {
    fail(missing(`${url} (${error.message})`));
  }
}

// Counts the loaded files by the sizes that the builder wrote. Reading the streams here would keep
// the browser from caching the compiled WebAssembly.
function showProgress(served, fail) {
  const sizes = new Map(served.map(([path, size]) => [new URL(path, location.href).href, size]));
  const total = [...sizes.values()].reduce((sum, size) => sum + size, 0);
  let loaded = 0;
  const count = (entries) => {
    for (const { name, responseStatus } of entries) {
      if (sizes.has(name) && !(responseStatus > 0 && responseStatus < 400)) makeSure(name, fail);
      loaded += sizes.get(name) ?? 0;
      sizes.delete(name);
    }
    field("progress").value = loaded / total;
    // Python takes seconds to start. A full count would look as if the download were stuck.
    field("amount").textContent = sizes.size
      ? `${(loaded / 1e6).toFixed(1)} of ${(total / 1e6).toFixed(1)} MB`
      : "Starting…";
  };
  const observer = new PerformanceObserver((list) => count(list.getEntries()));
  observer.observe({ type: "resource", buffered: true });
}

async function loadSite() {
  const response = await fetch(new URL("../site.json", location.href), { cache: "no-cache" });
  if (!response.ok) {
    throw new CannotRun(
      `The web server has no site.json (status ${response.status}).`,
      "The owner of the site must serve the whole folder that `wraft web build` made.",
    );
  }
  return response.json();
}

const absolute = (path) => new URL(path, location.href).href;

function loadPython() {
  const paths = ["pyodide", "snapshot", "library", "modules", "files"];
  const urls = Object.fromEntries(paths.map((name) => [name, absolute(config[name])]));
  return startPython({ abi: config.abi, ...urls });
}

// Resolves at the first tick. If the script cannot be loaded, only an event tells it.
function startTicker() {
  const url = new URL("ticker.js", import.meta.url);
  const ticker = new Worker(url);
  return new Promise((resolve, reject) => {
    ticker.onmessage = () => resolve(ticker);
    ticker.onerror = () => reject(missing(url));
  });
}

// The start of Python would delay the last view (last_view.js). A hidden window paints nothing.
const painted = () =>
  new Promise((done) => {
    requestAnimationFrame(() => setTimeout(done));
    setTimeout(done, 200);
  });

export function showError(sentence, hint) {
  document.querySelector('[data-part="page"]').hidden = false;
  for (const screen of document.querySelectorAll("[data-screen]")) {
    screen.hidden = screen.dataset.screen !== "error";
  }
  field("error-text").textContent = sentence;
  field("error-hint").textContent = hint ?? "";
  root.dataset.raft = "error";
  field("error-title").focus();
}

document.addEventListener("click", ({ target }) => {
  if (target.closest('[data-action="reload"]')) location.reload();
});

// What unfolds at the lower edge of a dialog would stay out of sight.
const showUnfolded = ({ target }) => {
  if (target.open && target.matches("#raft-shell details")) {
    target.scrollIntoView({ block: "nearest" });
  }
};
document.addEventListener("toggle", showUnfolded, { capture: true }); // it does not bubble

// The styles keep the space below a page that the messages and the status bar cover.
new ResizeObserver(([{ target }]) => {
  root.style.setProperty("--raft-foot", `${target.offsetHeight}px`);
}).observe(document.querySelector("#raft-shell .foot"));

// If Pyodide's WebAssembly cannot be loaded, it waits forever: only this event tells it.
let stopLoading;
const failure = new Promise((_, reject) => {
  stopLoading = reject;
});
const onRejection = ({ reason }) => stopLoading(missing(reason?.message ?? reason));

try {
  checkBrowser();
  if (root.dataset.lastView) await painted();
  addEventListener("unhandledrejection", onRejection);
  showProgress(config.sizes, stopLoading);
  const parts = Promise.all([loadSite(), loadPython(), startTicker()]);
  const [site, python, ticker] = await Promise.race([failure, parts]);
  removeEventListener("unhandledrejection", onRejection);
  python.registerJsModule("wraft_view", { mount });
  const shell = python.pyimport("wraft.web.shell.shell");
  performance.mark("raft-imports");
  shell.start(JSON.stringify({ ...config, ...site }), ticker);
  setTimeout(keepSite, 3000); // later, because it reads all files again
} catch (error) {
  console.error(error);
  if (error instanceof CannotRun) {
    showError(error.message, error.hint);
  } else {
    showError(
      `This page could not start: ${String(error.message ?? error).trim().split("\n").pop()}`,
      "Check your connection, then try again. The browser's console has the details.",
    );
  }
}
