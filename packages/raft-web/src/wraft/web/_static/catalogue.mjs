// Loads and keeps the messages that Python shows, and switches to another language.
import { reload } from "./keep_site.mjs";

const language = window.raftLanguage;
const site = new URL("..", location.href);
const fileName = (url) => url.slice(url.lastIndexOf("/"));

// Returns the JSON of a `Language` (wraft/web/_i18n/language.py) that has no messages.
const withoutMessages = ({ tag, direction }) => JSON.stringify({ tag, direction });

// The first visit loads its catalogue before there is a service worker, so the page keeps it.
// This also tells the worker which catalogues to fetch with each new version (sw.js).
async function keep(url, text) {
  const cache = await caches.open(`${site}languages/`);
  const earlier = (await cache.keys()).filter((kept) => fileName(kept.url) === fileName(url));
  if (earlier.some((kept) => kept.url === url)) return;
  await cache.put(url, new Response(text));
  for (const kept of earlier) await cache.delete(kept);
}

async function load(entry, signal) {
  if (!entry.catalogue) return withoutMessages(entry);
  const url = new URL(entry.catalogue, site).href;
  const request = (cache) => fetch(url, { integrity: entry.integrity, cache, signal });
  // The browser's cache may have a damaged copy.
  const response = await request("default").catch(() => request("reload"));
  if (!response.ok) throw new Error(`${url} (${response.status})`);
  const text = await response.text();
  await keep(url, text).catch((error) => console.warn("This language needs a network.", error));
  return text;
}

// Returns the best language that can be loaded, and its JSON. Never fails, because the user's
// data must open in any case.
export async function loadLanguage(signal) {
  if (!language.current) return { available: undefined, catalogue: "" };
  for (const entry of language.preferred) {
    try {
      return { available: entry, catalogue: await load(entry, signal) };
    } catch (error) {
      console.warn(`The language ${entry.tag} is not available.`, error);
    }
  }
  return { available: language.all[0], catalogue: withoutMessages(language.all[0]) };
}

const TIMEOUT = 15_000; // milliseconds

// Returns whether a language can be shown after a reload.
export function fetchLanguage(tag) {
  const entry = language.all.find((entry) => entry.tag === tag);
  return load(entry, AbortSignal.timeout(TIMEOUT)).then(Boolean, () => false);
}

// last_view.js preserves what is typed into the app, but the overview has a field too.
const TYPED_LINK = `raft-web-typed-link${location.pathname}`;
const linkField = () => document.querySelector("input[id=raft-join]");

export function restoreLink() {
  const link = sessionStorage.getItem(TYPED_LINK);
  sessionStorage.removeItem(TYPED_LINK);
  if (link) linkField().value = link;
}

// Reloads the page in another language. Returns false instead if the choice cannot be stored.
export function switchLanguage(tag) {
  try {
    const isOverview = document.documentElement.dataset.raft === "overview";
    if (isOverview && linkField().value) sessionStorage.setItem(TYPED_LINK, linkField().value);
    language.remember(tag);
  } catch {
    return false;
  }
  reload();
  return true;
}
