// Shows the app's last view on this device until Python starts, and saves it for the next visit.
// If there is none, it shows the view of an empty state. Text typed into either is preserved,
// and a reload keeps the text typed into the app and the scroll position.
// This is a classic script, because modules run only after the first paint.
"use strict";

{
  const MAX_HEIGHT = 3000; // pixels: nobody scrolls further while the page opens
  const MAX_LENGTH = 100_000; // code units; journals need the same local storage
  const QUIET = 2000; // milliseconds between a change and the next copy
  const LINK_TO_VIEW = /^#view[a-z2-7]{80}(\/|$)/i;
  const SANITIZER = {
    removeElements: ["base", "link", "meta", "style"],
    removeAttributes: ["autofocus"],
  };

  const language = window.raftLanguage;
  const { _ } = language;
  const root = document.documentElement;
  const app = document.getElementById("app-root");
  const part = (name) => document.querySelector(`[data-part="${name}"]`);
  const { name, noun } = JSON.parse(document.getElementById("raft-config").textContent);

  const pageLanguage = () => language.current?.tag ?? "en";

  // For `was_touched` (ui/document.py), which starts too late to tell this from early typing.
  window.wasActiveAtStart = navigator.userActivation?.hasBeenActive;

  // Returns the key in the address, or "" if it opens what was used last, or else undefined.
  /** @param {Location | URL} address */
  function keyInAddress({ hash, search } = location) {
    const [, key, rest] = /^#?([0-9a-f]{32}(?=\/|$))?(.*)/i.exec(hash);
    // Without a key, a query may be what is left of a damaged link (page/urls.py).
    if (!key && (rest || search) && !rest.startsWith("/")) return undefined;
    return key?.toLowerCase() ?? "";
  }

  // A site that has opened this window can point it at another list, and then cancel the reload.
  // From then on, the view, the address and the running app may each belong to another cluster.
  let hasMoved = false;
  addEventListener("hashchange", ({ oldURL, newURL }) => {
    const [before, after] = [oldURL, newURL].map((url) => keyInAddress(new URL(url)));
    hasMoved ||= root.dataset.raft === "loading" || Boolean(after && after !== before);
  });

  // Finds the bookmark (storage/cluster_store.py) of this key, or for "" the one used last.
  function bookmark(key = keyInAddress()) {
    return Object.keys(localStorage)
      .filter((place) => place.startsWith(`raft-web/${name}/`) && !place.endsWith("/view"))
      .map((place) => ({ place, ...JSON.parse(localStorage[place]) }))
      .filter((found) => key === "" || (key && found.key === key))
      .sort((a, b) => b.used - a.used)[0];
  }

  // Returns the key that an address without one opens, if any.
  const chosen = (last = bookmark("")) => (last?.used && last.is_chosen ? last.key : undefined);

  function timeText(milliseconds) {
    const date = new Date(milliseconds);
    const today = date.toDateString() === new Date().toDateString();
    const tag = language.current?.tag;
    // The user's variant of the language, as in _i18n/intl.py.
    const variant = navigator.languages.find((name) => `${name}-`.startsWith(`${tag}-`));
    return date.toLocaleString(variant ?? tag ?? [], {
      timeStyle: "short",
      dateStyle: today ? undefined : "medium",
    });
  }

  // Returns the view of an empty state (builder/inspection.py), for an owner or for a guest.
  function emptyView(key, found) {
    const { content } = /** @type {HTMLTemplateElement} */ (
      document.getElementById(`raft-empty-view-${pageLanguage()}`) ??
        document.getElementById("raft-empty-view")
    );
    const guest = /** @type {HTMLTemplateElement} */ (
      content.querySelector("template[data-guest]")
    );
    guest?.remove();
    const rights = found?.place.replace("raft-web/", "raft-web-ownership/"); // model/ownership.py
    const isOwner = found ? JSON.parse(localStorage.getItem(rights))?.secret : key === "";
    return guest && !isOwner ? guest.content : content;
  }

  function openingText(kind, key) {
    if (kind === "empty") return _("Opening a new {noun}…", { noun });
    if (key === "") return _("Opening your {noun}…", { noun });
    return _("Opening the shared {noun}…", { noun });
  }

  async function show() {
    const key = keyInAddress();
    const found = bookmark();
    if (key === "" && found && !chosen()) return; // The overview asks (app_host.py).
    const last = found && app.setHTML && JSON.parse(localStorage.getItem(`${found.place}/view`));
    const kept = last && (last.language ?? "en") === pageLanguage() && last;
    const empty = emptyView(key, found);
    const onlyViews = LINK_TO_VIEW.test(location.hash);
    if (key === undefined && !onlyViews) return;
    const view = document.createElement("div");
    if (!(kept || empty.hasChildNodes())) return onlyViews || keepTyping(view);
    view.style.display = "contents";
    if (kept) {
      view.setHTML(kept.html, { sanitizer: SANITIZER }); // never runs a script
    } else view.append(empty);
    // The view, and what is typed into it, belong to this address.
    addEventListener("hashchange", () => root.dataset.raft === "loading" && location.reload());
    await Promise.all(setStyles("all").map(loaded));
    // Only a new state is really empty. For any other, shell.css blurs the view's text.
    const kind = kept ? "last" : found || key !== "" ? "unknown" : "empty";
    const bar = part("last-view");
    if (kept) bar.querySelector(".line").style.minHeight = `${kept.lineHeight}px`;
    part("last-view-text").textContent = kept
      ? _("As of {time}. Opening…", { time: timeText(kept.time) })
      : openingText(kind, key);
    part("last-view-text").after(
      ...document.querySelectorAll("#raft-shell progress, [data-field=amount]"),
    );
    app.append(view);
    root.dataset.lastView = kind;
    app.hidden = bar.hidden = false;
    part("page").hidden = true;
    replace(view);
    if (!onlyViews) return keepTyping(view);
    for (const control of view.querySelectorAll("form, input, textarea")) control.remove();
    disableAllBut([], view);
  }

  // Calls `react` with each screen of the shell before it is painted, until it returns true.
  function onScreen(react) {
    const observer = new MutationObserver(() => react(root.dataset.raft) && observer.disconnect());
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

  // Removes the view when the shell shows a screen or the app. While a newcomer waits for the data,
  // it stays: somebody may be typing. The bar then explains the delay.
  function replace(view) {
    const opening = document.querySelector('[data-screen="opening"]');
    let top = scrollY;
    const onScroll = () => (top = scrollY);
    addEventListener("scroll", onScroll);
    onScreen((screen) => {
      const stays = screen === "opening" && root.dataset.lastView === "unknown";
      const showsApp = stays || screen === "running";
      app.hidden = !showsApp;
      part("page").hidden = showsApp;
      setStyles(showsApp ? "all" : "not all");
      part(stays ? "last-view" : "page").prepend(opening);
      if (stays) return false;
      removeEventListener("scroll", onScroll);
      view.remove();
      part("last-view").hidden = true;
      delete root.dataset.lastView;
      if (showsApp) scrollTo(0, top); // the app may have focused an element elsewhere
      return true;
    });
  }

  // --- typing -----------------------------------------------------------------------------------

  const ANY_FIELD = /^(text|search|email|tel|url|number|date|time|month|week|select-one)/;
  const idOf = (field) =>
    JSON.stringify([
      field.name,
      field.ariaLabel ?? ((!field.name && labelOf(field)) || field.placeholder),
    ]);
  const caretOf = (field) => [field.selectionStart, field.selectionEnd];
  const isPasted = (field, text) => field.matches("input[data-paste]") && /[\r\n]/.test(text);
  const typedPlace = (key = keyInAddress()) => `raft-web-typed/${name}/${key}`;

  // Only the label's first text, because a counter or an error message may follow it.
  function labelOf(field) {
    if (!field.labels?.length) return undefined;
    const isCaption = (text) =>
      text.data.trim() && !field.contains(text) ? NodeFilter.FILTER_ACCEPT : NodeFilter.FILTER_SKIP;
    return document
      .createTreeWalker(field.labels[0], NodeFilter.SHOW_TEXT, isCaption)
      .nextNode()
      ?.nodeValue.trim();
  }

  // A field's id contains its label, so it does not last if the page's language changes. Such a
  // field is recognized by its position: its name and ancestors, and its rank among equal ones.
  const positions = new Map(); // by id, with the language of that id

  function positionsIn(place) {
    const pathOf = (node) =>
      node === place ? "" : `${pathOf(node.parentElement)}/${node.localName}`;
    const fields = [...fieldsIn(place)];
    const groups = Map.groupBy(fields, ([, field]) => `${pathOf(field)} ${field.name}`);
    return [...groups].flatMap(([path, group]) =>
      group.map(([id], rank) => [id, `${path} ${rank + 1}/${group.length}`]),
    );
  }

  function notePositions(place) {
    if (language.all.length < 2) return;
    for (const [id, position] of positionsIn(place)) positions.set(id, [pageLanguage(), position]);
  }

  // Returns the id that a field has in `place` now.
  function currentId(id, place) {
    const [tag = pageLanguage(), position] = positions.get(id) ?? [];
    if (tag === pageLanguage()) return id;
    return positionsIn(place).find(([, other]) => other === position)?.[0] ?? id;
  }

  const positionsOf = (...ids) => [...positions].filter(([id]) => ids.includes(id));

  function focus(field, caret) {
    field?.focus({ preventScroll: true });
    if (caret && field?.selectionStart != null) field.setSelectionRange(...caret);
  }

  // The fields of these types, keyed by a unique identifier.
  function fieldsIn(place, selector = "input, textarea, select", types = ANY_FIELD) {
    const fields = new Map();
    for (const field of place.querySelectorAll(selector)) {
      const id = idOf(field);
      const works = types.test(field.type) && !field.readOnly && !field.matches(":disabled");
      fields.set(id, works && !fields.has(id) ? field : undefined);
    }
    return new Map([...fields].filter(([, field]) => field));
  }

  function disableAllBut(controls, node) {
    for (const child of node.children) {
      if (controls.some((control) => child.contains(control))) {
        if (!controls.includes(child)) disableAllBut(controls, child);
      } else child.inert = true;
    }
  }

  const quoted = (texts) => texts.map((text) => _("“{text}”", { text })).join(", ");

  // Each submitted form is stored as an item of its own, so that tabs never overwrite each other's.
  // It belongs to a key, or to "" if a new cluster is about to be made. Only one tab at a time runs
  // the app for a key, and that tab takes the items.
  const submittedPlace = (key) => `raft-web-submitted/${name}/${key}/`;
  let submissions = 0;
  // Python logs these items (session/runner.py), starting with those that it finds.
  const makeDurable = (place) => Reflect.get(window, "onSubmittedItem")?.(place);

  function storeSubmitted(key, texts) {
    const order = `${Date.now()}-${String(submissions++).padStart(6, "0")}`;
    /** @type {[string, string]} */
    const item = [`${submittedPlace(key)}${order}-${Math.random()}`, JSON.stringify(texts)];
    try {
      localStorage.setItem(...item);
      makeDurable(item[0]);
    } catch {
      sessionStorage.setItem(...item); // It has a quota of its own.
    }
  }

  function submittedTo(key) {
    const read = (area) =>
      Object.keys(area)
        .filter((place) => place.startsWith(submittedPlace(key)))
        .map((place) => ({
          place,
          texts: JSON.parse(area[place]),
          remove() {
            area.removeItem(place);
            makeDurable(place);
          },
        }));
    return [localStorage, sessionStorage]
      .flatMap(read)
      .sort((a, b) => (a.place < b.place ? -1 : 1));
  }

  const textsOf = (submitted) => submitted.flatMap(({ texts }) => Object.values(texts));

  // Enables only those fields, and passes their text to the app once it runs. Until then, submitted
  // text survives closing the tab, and unsubmitted text survives a reload.
  function keepTyping(view) {
    const place = typedPlace();
    const shownKey = keyInAddress() || chosen();
    const key = () => shownKey ?? chosen() ?? ""; // Another tab may make the new cluster.
    const fields = fieldsIn(view, "form :is(input, textarea)[name]", /^text/);
    const forms = [...fields.values()].map((field) => field.form);
    const buttons = forms.flatMap((form) =>
      [...form.elements].filter((element) => element.type === "submit" && !element.name),
    );
    disableAllBut([...fields.values(), ...buttons], view);
    for (const form of forms) form.dataset.works = "";

    const stored = JSON.parse(sessionStorage.getItem(place)) ?? {};
    const { typed = {}, top } = stored; // `typed` has texts by the id of their field
    for (const [id, position] of stored.positions ?? []) positions.set(id, position);
    for (const [id, text] of Object.entries(typed)) {
      const now = currentId(id, view);
      if (now in typed) continue;
      typed[now] = text;
      delete typed[id];
    }
    let focused = currentId(stored.focused, view);
    notePositions(view); // The page falls back on another language if its catalogue is missing.
    const showWaiting = () => {
      const texts = textsOf(submittedTo(key()));
      part("waiting").textContent = texts.length
        ? _("Waiting: {texts}", { texts: quoted(texts) })
        : "";
    };
    const store = () => {
      const item = { typed, top, positions: positionsOf(...Object.keys(typed)) };
      attempt(() => sessionStorage.setItem(place, JSON.stringify(item)));
    };
    for (const [id, field] of fields) {
      field.value = typed[id] ?? field.value;
      field.onfocus = () => (focused = id);
      field.oninput = () => {
        typed[id] = field.value;
        if (field.value === field.defaultValue) delete typed[id];
        store();
      };
      // The field would join the lines, so they wait for the app's own handler.
      field.onpaste = (event) => {
        const text = event.clipboardData.getData("text");
        if (!isPasted(field, text.trim())) return;
        event.preventDefault();
        storeSubmitted(key(), { [id]: text });
        showWaiting();
      };
    }
    view.addEventListener("submit", (event) => {
      event.preventDefault();
      const ids = Object.keys(typed).filter((id) => fields.get(id)?.form === event.target);
      if (!ids.length) return;
      storeSubmitted(key(), Object.fromEntries(ids.map((id) => [id, typed[id]])));
      for (const id of ids) delete typed[id];
      HTMLFormElement.prototype.reset.call(event.target);
      store();
      showWaiting();
    });
    showWaiting();
    const first = [...fields.values()].find((field) => "autofocus" in field.dataset);
    focus(focused ? fields.get(focused) : first, stored.caret);

    onScreen((screen) => {
      if (screen !== "running") return screen !== "opening";
      if (hasMoved) return true; // The text stays stored for the list that it was meant for.
      sessionStorage.removeItem(place);
      enter(typed, { isNew: !shownKey });
      const [before, field] = [fields.get(focused), fieldsIn(app).get(currentId(focused, app))];
      focus(field, before ? field?.value === before.value && caretOf(before) : stored.caret);
      return true;
    });
    if (top) restoreScroll(top);
  }

  // The browser gives up before the app has drawn a page that is long enough. This keeps trying
  // until it has, unless the user takes over.
  function restoreScroll(top) {
    let isDone = false;
    const scroll = () => {
      if (isDone) observer.disconnect();
      else scrollTo(0, top);
      isDone ||= root.dataset.raft === "running" && scrollY >= top - 1;
      return isDone;
    };
    const observer = new ResizeObserver(scroll);
    observer.observe(app);
    onScreen(scroll);
    for (const kind of ["wheel", "pointerdown", "keydown", "hashchange"]) {
      addEventListener(kind, () => (isDone = true), { once: true, passive: true });
    }
  }

  // React ignores a plain assignment to `value`.
  function type(field, text) {
    Reflect.set(Object.getPrototypeOf(field), "value", text, field);
    field.dispatchEvent(new Event("input", { bubbles: true }));
  }

  let hasProposed;
  app.addEventListener("raft-proposed", () => (hasProposed = true));

  // Types into the running app. Text that cannot stay in a field is offered for copying.
  function enter(typed, { isNew = false } = {}) {
    const initial = new Map(); // the values of the fields before anything was entered
    const [homeless, rejected] = [[], []];
    // Returns the form to submit, if any.
    const fill = (texts) => {
      let form;
      for (const [storedId, text] of Object.entries(texts)) {
        const id = currentId(storedId, app);
        const field = fieldsIn(app).get(id);
        if (!field) {
          homeless.push(text);
          continue;
        }
        if (!initial.has(id)) initial.set(id, field.value);
        if (isPasted(field, text)) {
          const event = new Event("paste", { bubbles: true, cancelable: true });
          const clipboardData = new DataTransfer();
          clipboardData.setData("text", text);
          Object.assign(event, { clipboardData });
          if (!field.dispatchEvent(event)) continue;
        } else form = field.form;
        if (!["", text, initial.get(id)].includes(field.value)) rejected.push(field.value);
        type(field, isPasted(field, text) ? text.replace(/[\r\n]+/g, " ") : text);
        // The browser reports a change only if the user has made it.
        const change = () =>
          edited.has(field) && field.dispatchEvent(new Event("change", { bubbles: true }));
        if (!field.form) field.addEventListener("blur", change, { once: true });
      }
      return form;
    };
    for (const submission of [...(isNew ? submittedTo("") : []), ...submittedTo(keyInAddress())]) {
      hasProposed = false;
      fill(submission.texts)?.requestSubmit();
      // A view in JavaScript may clear its fields only later.
      for (const [id, field] of hasProposed ? fieldsIn(app) : []) {
        if (field.value === submission.texts[id]) type(field, initial.get(id));
      }
      submission.remove();
    }
    fill(typed);
    // What was meant for a new cluster must not go into one that others can read.
    const stray = submittedTo("");
    const lines = [
      homeless.length &&
        _("This {noun} has no place for what you typed: {texts}", {
          noun,
          texts: quoted(homeless),
        }),
      rejected.length && _("This was not added: {texts}", { texts: quoted(rejected) }),
      stray.length &&
        _("You typed this for a new {noun} that never opened: {texts}", {
          noun,
          texts: quoted(textsOf(stray)),
        }),
    ].filter(Boolean);
    if (!lines.length) return;
    const notice = part("not-entered");
    notice.hidden = false;
    notice.firstChild.textContent = lines.join(". ");
    notice.querySelector("button").onclick = () => {
      for (const element of stray) element.remove();
      notice.hidden = true;
    };
  }

  // Enters what other tabs have left for this cluster, and keeps what is in the same fields now.
  function enterLeftovers() {
    if (root.dataset.raft !== "running" || document.hidden || keyInAddress() !== runningKey) return;
    const ids = submittedTo(keyInAddress()).flatMap(({ texts }) => Object.keys(texts));
    if (!ids.length) return;
    const values = ids.map((id) => [id, fieldsIn(app).get(id)?.value]);
    enter(Object.fromEntries(values.filter(([, value]) => value)));
  }

  const edited = new WeakSet();
  app.addEventListener("input", ({ target }) => edited.add(target), { capture: true });
  const onChange = ({ target }) => target.form || edited.delete(target);
  app.addEventListener("change", onChange, { capture: true });

  // When the page is left, its address may already be that of another cluster. Viewers store nothing.
  let runningKey = null;
  onScreen((screen) => {
    if (screen !== "error") {
      runningKey = (screen === "running" && !hasMoved && keyInAddress()) || null;
    }
  });

  // Stores what is typed into the running app and its scroll position, for `keepTyping` after a reload.
  function storeTyped() {
    const [active, place] = [document.activeElement, typedPlace(runningKey)];
    const typed = {};
    for (const field of app.querySelectorAll("input, textarea, select")) {
      // Outside a form, the app has already received the value of a field that the user has left.
      const isUnsent = field.form || (field === active && !field.matches("select"));
      if (isUnsent && edited.has(field) && field.value && ANY_FIELD.test(field.type)) {
        typed[idOf(field)] = [typed[idOf(field)] ?? [], field.value].flat().join(" ");
      }
    }
    const focused = app.contains(active) ? idOf(active) : undefined;
    notePositions(app);
    const stored = {
      typed,
      focused,
      caret: caretOf(active),
      top: scrollY,
      positions: positionsOf(focused, ...Object.keys(typed)),
    };
    if (focused || scrollY || Object.keys(typed).length) {
      sessionStorage.setItem(place, JSON.stringify(stored));
    } else sessionStorage.removeItem(place);
  }

  // --- the copy for the next visit --------------------------------------------------------------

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
    const found = root.dataset.raft === "running" && bookmark(runningKey);
    if (!found) return;
    const lineHeight = /** @type {HTMLElement} */ (part("bar")?.lastElementChild)?.offsetHeight;
    const html = copyTop(app).innerHTML;
    const view = JSON.stringify({
      time: Date.now(),
      language: language.current?.tag,
      lineHeight,
      html,
    });
    if (view.length > MAX_LENGTH) localStorage.removeItem(`${found.place}/view`);
    else localStorage.setItem(`${found.place}/view`, view);
  }

  // The copy is optional: the page still works if it cannot be stored or shown.
  const attempt = async (what) => {
    try {
      await what();
    } catch (error) {
      console.warn("The last view is not available.", error);
    }
  };

  let timer;
  const keepSoon = () => {
    if (timer) return;
    timer = setTimeout(() => {
      timer = undefined;
      attempt(keep);
    }, QUIET);
  };
  const observed = { childList: true, characterData: true, subtree: true };
  new MutationObserver(keepSoon).observe(app, observed);
  addEventListener("pagehide", () => {
    if (runningKey) attempt(storeTyped);
    attempt(keep);
  });
  document.addEventListener("visibilitychange", () =>
    attempt(document.hidden ? keep : enterLeftovers),
  );
  // For boot.mjs. A cluster that is opened from the overview has had no `keepTyping`.
  window.lastViewShown = attempt(show).then(() => onScreen(enterLeftovers));
}
