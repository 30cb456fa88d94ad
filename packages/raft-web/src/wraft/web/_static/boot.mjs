// Starts Python and the shell (wraft.web._shell.hosts.app_host), or says why it cannot.
import { fetchLanguage, loadLanguage, restoreLink, switchLanguage } from "./catalogue.mjs";
import { closeOnBack, closeOnEscapeOrTap } from "./dismiss.mjs";
import { install, keepSite, reload, requestUpdate } from "./keep_site.mjs";
import { checkLogin, fetchSettings, parseSettings } from "./login.mjs";
import { download, isGzip, resolve, startPython } from "./python.mjs";
import { unmetRequirement } from "./requirements.mjs";
import { mountModule } from "./room.mjs";
import { mount } from "./view.mjs";

const CATALOGUE_TIMEOUT = 5000; // milliseconds for which a running Python waits for its messages

const language = window.raftLanguage;
const { _ } = language;
const root = document.documentElement;
const config = JSON.parse(document.getElementById("raft-config").textContent);
const site = new URL("..", location.href);
const files = resolve(config.python, site);
const field = (name) => document.querySelector(`[data-field="${name}"]`);

class CannotRun extends Error {
  constructor(message, hint) {
    super(message);
    this.hint = hint;
  }
}

const missing = (what) =>
  new CannotRun(
    _("A part of this page was not loaded: {what}.", { what }),
    _("Check your connection, then try again."),
  );

// Downloads the large files concurrently and shows the progress, weighted by compressed size.
// Returns the function through which `startPython` reads them.
function downloadAll(sizes, fail) {
  const total = Object.values(sizes).reduce((sum, [compressed]) => sum + compressed, 0);
  let loaded = 0;
  let left = Object.keys(sizes).length;
  const [stalled] = document.getElementById("raft-stalled").getAnimations();
  const progress = /** @type {HTMLProgressElement} */ (field("progress"));
  const show = () => {
    if (stalled && root.dataset.raft === "loading") stalled.currentTime = 0;
    progress.value = left ? loaded / total : 1;
    // Python takes seconds to start. A full count would look as if the download were stuck.
    const percent = Math.floor((100 * loaded) / total);
    field("amount").textContent = left ? _("{percent} %", { percent }) : _("Starting…");
  };
  const count = async (response, [compressed, plain]) => {
    const size = (await isGzip(response)) ? compressed : plain;
    const reader = response.body.getReader();
    let received = 0;
    while (true) {
      const { done, value: part } = await reader.read();
      if (done) break;
      received += part.length;
      loaded += (part.length * compressed) / size;
      show();
    }
    // Firefox reports no error if the connection ends early, and Pyodide would wait forever.
    if (received < size) throw new Error(_("{url} (cut off)", { url: response.url }));
    left -= 1;
    show();
  };
  // The service worker has checked and stored the files. Counting would only delay the start.
  if (navigator.serviceWorker?.controller) left = 0;
  show();
  const responses = new Map();
  for (const [path, size] of Object.entries(sizes)) {
    const url = new URL(path, site).href;
    const response = download(url);
    responses.set(url, response);
    const counted = response.then((original) => left && count(original.clone(), size));
    counted.catch((error) => url === files.snapshot || fail(missing(error.message)));
  }
  return (url) => {
    const response = responses.get(url) ?? download(url);
    responses.delete(url); // it can be read once
    return response;
  };
}

async function loadSite() {
  const response = await fetchSettings();
  if (!response.ok) {
    throw new CannotRun(
      _("The web server has no site.json (status {status}).", { status: response.status }),
      _("The owner of the site must serve the whole folder that `wraft web build` made."),
    );
  }
  return parseSettings(response).catch((error) => {
    if (!(error instanceof SyntaxError)) throw error;
    throw new CannotRun(error.message, _("The owner of the site must correct it."));
  });
}

// Even if the view is broken, the member runs, so that its data can be saved as a file.
const loadView = () =>
  config.view && import(new URL(config.view, location.href).href).catch((error) => error);

// Lets later visits start in a third of the time.
function storeSnapshot() {
  if (files.has_snapshot || performance.getEntriesByName("raft-snapshot").length) return;
  const worker = new Worker(new URL("snapshot_worker.mjs", import.meta.url), { type: "module" });
  worker.onmessage = () => {
    worker.terminate();
    performance.mark("raft-snapshot-stored");
  };
  worker.postMessage(files);
}

// Resolves at the first tick. A failure to load the script is only reported by an event.
function startTicker() {
  const url = new URL("ticker.js", import.meta.url);
  const ticker = new Worker(url);
  return new Promise((resolve, reject) => {
    ticker.onmessage = () => resolve(ticker);
    ticker.onerror = () => reject(missing(url));
  });
}

// Starting Python would delay the last view (last_view.js). A hidden window paints nothing.
const painted = () =>
  new Promise((done) => {
    requestAnimationFrame(() => setTimeout(done));
    setTimeout(done, 200);
  });

field("use-update").onclick = reload;

// A newer version of the site may fix the error.
async function tryAgain() {
  field("retry").textContent = _("One moment…");
  await install();
  reload();
}

// Shows one screen of page.html; "running" is the app.
function showScreen(screen) {
  const running = screen === "running";
  for (const section of document.querySelectorAll("[data-screen]")) {
    section.hidden = section.dataset.screen !== screen;
  }
  document.querySelector('[data-part="page"]').hidden = running;
  document.getElementById("app-root").hidden = !running;
  for (const style of document.querySelectorAll("link[data-app-style]")) {
    style.media = running ? "all" : "not all";
  }
  if (screen === "overview") restoreLink();
  const step = `${root.dataset.raft} to ${screen}`;
  root.dataset.raft = screen;
  // The focused element is gone, so move the keyboard and screen reader to the heading.
  if (screen === "error" || step === "overview to opening" || step === "running to overview") {
    document.getElementById(`raft-${screen}`).focus();
  }
}

function showError(message, hint, title, button) {
  field("error-text").textContent = message;
  field("error-hint").textContent = hint;
  if (title) field("error-title").textContent = title;
  if (button) field("retry").textContent = button;
  field("retry").onclick = tryAgain;
  showScreen("error");
}

// Content that expands at the bottom of a dialog would otherwise stay out of view.
const showUnfolded = ({ target }) => {
  if (target.open && target.matches("#raft-shell details")) {
    target.scrollIntoView({ block: "nearest" });
  }
};
document.addEventListener("toggle", showUnfolded, { capture: true }); // it does not bubble

const foot = document.querySelector("#raft-shell .foot");
closeOnEscapeOrTap(foot);
closeOnBack(foot);

// The styles reserve space below the page for the messages and the status bar.
new ResizeObserver(() => {
  root.style.setProperty("--raft-foot", `${foot.offsetHeight}px`);
}).observe(foot);

// If Pyodide cannot load a file, it may wait forever.
let stopLoading;
const failure = new Promise((_, reject) => {
  stopLoading = reject;
});
const onRejection = ({ reason }) => stopLoading(missing(reason?.message ?? reason));

try {
  const unmet = unmetRequirement();
  if (unmet) throw new CannotRun(...unmet);
  await window.lastViewShown; // on a slow network, its styles must not wait for the large files
  if (root.dataset.lastView) await painted();
  addEventListener("unhandledrejection", onRejection);
  const impatience = new AbortController();
  const translation = loadLanguage(impatience.signal);
  const read = downloadAll(files.sizes, stopLoading);
  const parts = Promise.all([loadSite(), startPython(files, read), startTicker(), loadView()]);
  const [settings, python, ticker, view] = await Promise.race([failure, parts]);
  removeEventListener("unhandledrejection", onRejection);
  setTimeout(() => impatience.abort(), CATALOGUE_TIMEOUT);
  const { available, catalogue } = await translation;
  if (available !== language.current) language.use(available);
  python.registerJsModule("wraft_view", { mount, mountModule: mountModule.bind(null, view) });
  const shell = python.pyimport("wraft.web._shell.hosts.app_host");
  performance.mark("raft-imports");
  const screens = {
    showScreen,
    showError,
    requestUpdate,
    checkLogin,
    fetchLanguage,
    switchLanguage,
  };
  const translated = available && { title: available.title, languages: language.all };
  shell.start(
    JSON.stringify({ ...config, ...translated, ...settings }),
    ticker,
    screens,
    catalogue,
  );
  // Deferred, because both read all files again, from the browser's cache.
  setTimeout(() => keepSite().then(storeSnapshot), 3000);
} catch (error) {
  console.error(error);
  if (error instanceof CannotRun) {
    showError(error.message, error.hint);
  } else {
    const message = String(error.message ?? error);
    const lastLine = message.trim().split("\n").pop();
    showError(
      _("This page could not start: {error}", { error: lastLine }),
      _("Check your connection, then try again. The browser's console has the details."),
    );
  }
}
