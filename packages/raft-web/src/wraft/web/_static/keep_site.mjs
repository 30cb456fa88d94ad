// Caches the site for offline use (sw.js), and updates the page to newer versions.
import { checkLogin } from "./login.mjs";

const { _ } = window.raftLanguage;
const root = document.documentElement;
const { version } = root.dataset;
const { serviceWorker } = navigator;
const scope = new URL("..", location.href).href;
const banner = document.querySelector('[data-part="update"]');
const warning = document.querySelector('[data-part="altered"]');

// In milliseconds.
const HOUR = 3_600_000;
const RETRY = 15_000; // between two checks while this version cannot continue
const TIMEOUT = 5000; // for the host's first answer
const BACKGROUND_TIMEOUT = 30_000; // answers are late while a slow device starts Python

// The host's version, if the worker cannot cache it because the host alters its files.
let uncachedVersion;

export async function reload() {
  // The old worker would serve the old version forever.
  if (uncachedVersion && navigator.onLine) await (await ownRegistration())?.unregister();
  // Firefox takes the focus from a page that it unloads, and the app would save a half-typed edit.
  for (const kind of ["blur", "focusout", "change"]) {
    addEventListener(kind, (event) => event.stopImmediatePropagation(), { capture: true });
  }
  location.reload();
}

async function ownRegistration() {
  const registration = await serviceWorker?.getRegistration(scope).catch(() => undefined);
  return registration?.scope === scope ? registration : undefined;
}

// Waits until the worker has the host's current version, and returns whether that succeeded.
// Until then, a reload would get the old page from the old worker.
export async function install(timeout = TIMEOUT) {
  const registration = await ownRegistration();
  if (!registration) return true;
  const late = new Promise((done) => setTimeout(done, timeout));
  const answered = await Promise.race([registration.update().catch(() => {}), late]);
  const worker = registration.installing ?? registration.waiting;
  if (!worker) return Boolean(answered);
  while (!["activated", "redundant"].includes(worker.state)) {
    await new Promise((done) => worker.addEventListener("statechange", done, { once: true }));
  }
  return worker.state === "activated";
}

// Returns the version that a reload would bring, or undefined if that is unknown.
async function nextVersion() {
  if (uncachedVersion) return uncachedVersion;
  const worker = (await ownRegistration())?.active;
  if (worker) {
    const { port1, port2 } = new MessageChannel();
    worker.postMessage("version", [port2]);
    return new Promise((done) => {
      port1.onmessage = ({ data }) => done(data);
      setTimeout(done, BACKGROUND_TIMEOUT);
    });
  }
  /** @type {RequestInit} */
  const options = { cache: "no-cache", signal: AbortSignal.timeout(TIMEOUT) };
  const page = await fetch(location.pathname, options)
    .then((response) => response.text())
    .catch(() => "");
  return /raft-end-(\w+)/.exec(page)?.[1];
}

// Reloads the page if the host has another version. Returns the outcome; see `requestUpdate`.
async function update() {
  const installed = await install(BACKGROUND_TIMEOUT);
  const next = await nextVersion();
  if (!next || next === version) return next && installed ? "stale" : "failed";
  // Each step is taken once: the servers of a host may disagree, which must not cause a loop.
  const step = `raft-web-update/${version}/${next}`;
  if (sessionStorage.getItem(step)) {
    banner.hidden = false;
    return "stale";
  }
  sessionStorage.setItem(step, "taken");
  reload();
  return "checking";
}

let outcome = "checking";
let nextAttempt = 0;
let lackedRelease = false;

// The shell calls this at each poll while this version cannot continue. Returns "checking", "stale"
// if the host has no other version, or "failed" if the host's version could not be downloaded.
export function requestUpdate(lacksRelease = false) {
  // The release may have been deployed since the previous check.
  if (lacksRelease && !lackedRelease) {
    if (nextAttempt === Infinity) return "checking";
    [lackedRelease, outcome, nextAttempt] = [true, "checking", 0];
  }
  if (performance.now() >= nextAttempt) {
    nextAttempt = Infinity;
    update()
      .catch(() => "failed")
      .then((result) => {
        outcome = result;
        if (result === "failed") checkLogin();
        nextAttempt = performance.now() + RETRY;
      });
  }
  return outcome;
}

function checkSoon() {
  if (nextAttempt < Infinity) nextAttempt = 0;
  install();
}

function warnOfAltered(path) {
  warning.querySelector("span").textContent = _(
    "This site cannot be saved for offline use, because its host alters {file}. Its owner should turn off minification, or upload again.",
    { file: path.split("/").pop() },
  );
  warning.querySelector("button").onclick = () => warning.remove();
}

serviceWorker?.addEventListener("message", ({ data }) => {
  uncachedVersion = data.altered && data.version;
  warning.hidden = !data.altered;
  if (data.altered) warnOfAltered(data.altered);
  banner.hidden = data.version === version;
  if (!data.altered && nextAttempt < Infinity) nextAttempt = 0;
});
addEventListener("online", checkSoon);
document.addEventListener("visibilitychange", () => document.hidden || checkSoon());
setInterval(checkSoon, HOUR);

// A user who reloads expects the newest version, but the worker has served its cached one.
const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (
  performance.getEntriesByType("navigation")
);
if (serviceWorker?.controller && navigation?.type === "reload") requestUpdate();

export async function keepSite() {
  // While a window holds this lock, the worker keeps the files of its version.
  navigator.locks.request(scope + version, { mode: "shared" }, () => new Promise(() => {}));
  try {
    await serviceWorker.register(`${scope}sw.js`);
  } catch (error) {
    console.warn("This site opens only with a network.", error);
  }
}
