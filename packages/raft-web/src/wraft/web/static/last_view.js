// Shows what the app showed last on this device until Python runs, and keeps it for the next visit.
// This is no module, because those run only after the first paint.
"use strict";

{
  const MAX_HEIGHT = 3000; // pixels: nobody scrolls further while the page opens
  const MAX_LENGTH = 100_000; // code units of the local storage that journals need too
  const QUIET = 2000; // milliseconds between a change and the next copy
  const SANITIZER = {
    removeElements: ["base", "link", "meta", "style"],
    removeAttributes: ["autofocus"],
  };

  const root = document.documentElement;
  const app = document.getElementById("app-root");
  const part = (name) => document.querySelector(`[data-part="${name}"]`);
  const { name } = JSON.parse(document.getElementById("raft-config").textContent);

  // Finds the bookmark (storage/cluster_store.py) of what this address opens.
  function bookmark() {
    const [, key, rest] = /^#?([0-9a-f]{32}(?=\/|$))?(.*)/i.exec(location.hash);
    // Without a key, a query may be what is left of a damaged link (page/urls.py).
    if (!key && (rest || location.search) && !rest.startsWith("/")) return undefined;
    return Object.keys(localStorage)
      .filter((place) => place.startsWith(`raft-web/${name}/`) && !place.endsWith("/view"))
      .map((place) => ({ place, ...JSON.parse(localStorage[place]) }))
      .filter((one) => !key || one.key === key.toLowerCase())
      .sort((one, other) => other.used - one.used)[0];
  }

  function timeText(milliseconds) {
    const date = new Date(milliseconds);
    const today = date.toDateString() === new Date().toDateString();
    return date.toLocaleString([], { timeStyle: "short", dateStyle: today ? undefined : "medium" });
  }

  async function show() {
    const found = bookmark();
    const kept = found && JSON.parse(localStorage.getItem(`${found.place}/view`));
    if (!kept || !app.setHTML) return;
    const view = document.createElement("div");
    view.inert = true;
    view.style.display = "contents";
    view.setHTML(kept.html, { sanitizer: SANITIZER }); // never runs a script
    await Promise.all(setStyles("all").map(loaded));
    if (root.dataset.raft !== "loading") return;
    app.append(view);
    app.hidden = false;
    part("page").hidden = true;
    const line = part("last-view").firstChild;
    line.style.minHeight = `${kept.lineHeight}px`;
    line.textContent = `As of ${timeText(kept.time)}. Opening…`;
    part("last-view").hidden = false;
    root.dataset.lastView = "shown";
    replace(view);
  }

  // The app's styles are off while the shell shows a screen.
  function setStyles(media) {
    const styles = [...document.querySelectorAll("link[data-app-style]")];
    for (const style of styles) style.media = media;
    return styles;
  }

  const loaded = (style) =>
    style.sheet || new Promise((done) => (style.onload = style.onerror = done));

  // Removes the view in the same frame in which the shell shows a screen or the app.
  function replace(view) {
    let top = scrollY;
    const onScroll = () => (top = scrollY);
    addEventListener("scroll", onScroll);
    const observer = new MutationObserver(() => {
      observer.disconnect();
      removeEventListener("scroll", onScroll);
      view.remove();
      part("last-view").hidden = true;
      delete root.dataset.lastView;
      const running = root.dataset.raft === "running";
      app.hidden = !running;
      part("page").hidden = running;
      setStyles(running ? "all" : "not all");
      if (running) scrollTo(0, top); // the app may have focused an element elsewhere
    });
    observer.observe(root, { attributeFilter: ["data-raft"] });
  }

  // Copies a node down to MAX_HEIGHT. It does not visit the rest of a long list.
  function copyTop(node) {
    const copy = node.cloneNode();
    if ("checked" in node) copy.toggleAttribute("checked", node.checked);
    for (const child of node.childNodes) {
      if (child.getBoundingClientRect?.().top + scrollY > MAX_HEIGHT) break;
      copy.append(copyTop(child));
    }
    return copy;
  }

  function keep() {
    const found = root.dataset.raft === "running" && bookmark();
    if (!found) return;
    const lineHeight = part("bar").lastElementChild.offsetHeight;
    const view = JSON.stringify({ time: Date.now(), lineHeight, html: copyTop(app).innerHTML });
    if (view.length > MAX_LENGTH) localStorage.removeItem(`${found.place}/view`);
    else localStorage.setItem(`${found.place}/view`, view);
  }

  // A page that cannot store or show it works without it.
  const attempt = async (what) => {
    try {
      await what();
    } catch (error) {
      console.warn("The last view is not available.", error);
    }
  };

  let timer;
  const keepSoon = () => {
    timer ??= setTimeout(() => {
      timer = undefined;
      attempt(keep);
    }, QUIET);
  };
  const observed = { childList: true, characterData: true, subtree: true };
  new MutationObserver(keepSoon).observe(app, observed);
  addEventListener("pagehide", () => attempt(keep));
  document.addEventListener("visibilitychange", () => document.hidden && attempt(keep));
  attempt(show);
}
