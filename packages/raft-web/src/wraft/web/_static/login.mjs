// Leads to the login of a proxy whose session has expired. Pages come from the cache (sw.js), so the
// proxy cannot show it. Only a click or a reload leaves the page, because the data must stay
// accessible even if the host never admits the user again.
const RETRY = 15_000; // milliseconds between two checks while a server cannot be reached
const SETTINGS = new URL("../../site.json", import.meta.url);
const RETURN_ADDRESS = `raft-web-login${new URL(".", location.href).pathname}`; // see guard.js

const { _ } = window.raftLanguage;
const banner = /** @type {HTMLElement} */ (document.querySelector('[data-part="login"]'));
const loaded = new Promise((done) => addEventListener("load", done));
const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (
  performance.getEntriesByType("navigation")
);
let isReloading = navigation?.type === "reload";
let nextCheck = 0;

export const needsLogin = (response) => response.headers.has("Wraft-Login");

// The fragment stays in this tab: a login form would drop it, and its scripts could read the key.
function logIn() {
  sessionStorage.setItem(RETURN_ADDRESS, location.search + location.hash);
  location.assign("?login");
}

// Fetches site.json, whose response also shows whether the user must log in.
export async function fetchSettings() {
  const response = await fetch(SETTINGS, { cache: "no-cache" });
  if (banner) banner.hidden = !needsLogin(response);
  if (!needsLogin(response)) {
    sessionStorage.removeItem(RETURN_ADDRESS);
  } else if (isReloading && !sessionStorage.getItem(RETURN_ADDRESS)) {
    // Only once, because "back" may cause a reload. Before "load", "back" would skip this page.
    loaded.then(() => setTimeout(logIn));
  }
  isReloading = false;
  return response;
}

// Returns the line and column of a mistake in JSON, or nothing. Safari never reports them, and
// Chrome does not for a stray comma in an array.
function locate(text, error) {
  const reported = /line (\d+) column (\d+)/.exec(error.message);
  if (reported) return reported.slice(1);
  const lines = /^.*?,\s*[,\]}]/s.exec(text)?.[0].split("\n");
  return lines ? [lines.length, lines.at(-1).length] : [];
}

function describe(text, error) {
  const [line, column] = locate(text, error);
  if (!line) return _("The file site.json is not valid JSON, or was not saved as UTF-8.");
  return _("The file site.json has a mistake at or just before line {line}, column {column}.", {
    line,
    column,
  });
}

// Parses that response. A `SyntaxError` names the file, and says where the mistake is.
export async function parseSettings(response) {
  const text = await response.text(); // without a BOM
  try {
    return JSON.parse(text);
  } catch (error) {
    console.warn("site.json:", error.message);
    throw new SyntaxError(describe(text, error));
  }
}

function check() {
  if (navigator.serviceWorker?.controller) fetchSettings().catch(() => {});
}

// Call this repeatedly while something fails that an expired session could explain.
export function checkLogin() {
  if (document.hidden || performance.now() < nextCheck) return;
  nextCheck = performance.now() + RETRY;
  check();
}

banner?.querySelector("button").addEventListener("click", logIn);
// The session may have expired meanwhile, or the user may have logged in in another tab.
document.addEventListener("visibilitychange", () => document.hidden || check());
