// Shows what the app showed last on this device until Python runs, and keeps it for the next visit.
// A first visit shows the empty view of the app instead. What is typed into its forms is kept.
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
    const kept = found && app.setHTML && JSON.parse(localStorage.getItem(`${found.place}/view`));
    const empty = document.getElementById("raft-empty-view").content;
    // What a link opens is not empty.
    const isNew = !found && !location.hash && !location.search && empty.hasChildNodes();
    if (!kept && !isNew) return;
    const view = document.createElement("div");
    view.style.display = "contents";
    if (kept) view.setHTML(kept.html, { sanitizer: SANITIZER }); // never runs a script
    else view.append(empty);
    await Promise.all(setStyles("all").map(loaded));
    if (root.dataset.raft !== "loading") return;
    app.append(view);
    app.hidden = false;
    part("page").hidden = true;
    const line = part("last-view").firstChild;
    if (kept) {
      line.style.minHeight = `${kept.lineHeight}px`;
      line.textContent = `As of ${timeText(kept.time)}. Opening…`;
    } else {
      line.append("Opening…", ...part("page").querySelectorAll("progress, [data-field=amount]"));
      line.lastChild.ariaHidden = true; // a screen reader would read out each percent
    }
    part("last-view").hidden = false;
    root.dataset.lastView = "shown";
    replace(view);
    keepTyping(view, line);
  }

  // The text fields of forms, by what tells each from all others.
  function fieldsIn(place) {
    const fields = new Map();
    for (const field of place.querySelectorAll("form :is(input, textarea)[name]")) {
      const key = JSON.stringify([field.name, field.ariaLabel ?? field.placeholder]);
      fields.set(key, /^text/.test(field.type) && !fields.has(key) ? field : undefined);
    }
    return new Map([...fields].filter(([, field]) => field));
  }

  // Lets only those fields work, and gives their texts to the app once it runs.
  function keepTyping(view, line) {
    const fields = [...fieldsIn(view)];
    const disable = (node) => {
      if (!fields.some(([, field]) => node.contains(field))) node.inert = true;
      else for (const child of node.children) disable(child);
    };
    disable(view);
    const typed = (form) =>
      fields
        .filter(([, field]) => (!form || field.form === form) && field.value !== field.defaultValue)
        .map(([key, field]) => [key, field.value]);
    const submitted = [];
    const note = document.createElement("span");
    view.addEventListener("submit", (event) => {
      event.preventDefault();
      if (!typed(event.target).length) return;
      submitted.push(typed(event.target));
      HTMLFormElement.prototype.reset.call(event.target);
      note.textContent = ` Waiting: ${submitted.flat().map(([, text]) => `“${text}”`).join(", ")}`;
      line.append(note);
    });
    let focused;
    for (const [key, field] of fields) field.onfocus = () => (focused = key);
    fields.find(([, field]) => "autofocus" in field.dataset)?.[1].focus({ preventScroll: true });

    // Returns the form, unless it still had a text: the app has not taken that, and it must stay.
    const enter = (texts) => {
      let form;
      for (const [key, text] of texts) {
        const field = fieldsIn(app).get(key);
        if (!field) continue;
        const rest = entered.has(key) && field.value;
        field.value = rest ? `${rest} ${text}` : text;
        field.dispatchEvent(new Event("input", { bubbles: true }));
        entered.add(key);
        if (!rest) form = field.form;
      }
      return form;
    };
    const entered = new Set();
    const observer = new MutationObserver(() => {
      if (root.dataset.raft !== "running") return;
      observer.disconnect();
      for (const texts of submitted) enter(texts)?.requestSubmit();
      enter(typed());
      fieldsIn(app).get(focused)?.focus({ preventScroll: true });
    });
    observer.observe(root, { attributeFilter: ["data-raft"] });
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
