// Reloads the page when the app's sources change, and shows Python's errors. Only `wraft web dev`
// has it in its pages.
(() => {
  const { page, modules } = document.currentScript.dataset;
  const own = modules.split(" ");
  const START_OVER = "raft-web-start-over";

  // Otherwise the browser would keep the site, and show old sources.
  if (navigator.serviceWorker) navigator.serviceWorker.register = () => new Promise(() => {});

  // The page opens something new if it finds nothing. Python starts later than this.
  // Only windows.html can embed this page, so no other site can delete the data with a link.
  if (
    sessionStorage.getItem(START_OVER) ||
    (parent !== window && location.search === "?start-over")
  ) {
    sessionStorage.removeItem(START_OVER);
    history.replaceState(
      null,
      "",
      location.pathname + (parent === window ? "" : "?window") + location.hash,
    );
    localStorage.clear();
    // Nothing waits for this, because the new data has another key, and so other databases.
    indexedDB.databases().then((all) => {
      for (const { name } of all) indexedDB.deleteDatabase(name);
    });
  }

  function startOver() {
    if (parent !== window) return parent.postMessage({ kind: "start-over" }, "*");
    sessionStorage.setItem(START_OVER, "yes");
    history.replaceState(null, "", location.pathname);
    location.reload();
  }

  // --- messages ---------------------------------------------------------------------------------

  const box = document.createElement("div");
  const style = `
    :host { all: initial; position: fixed; inset: 0 0 auto; z-index: 2147483647; color-scheme: dark }
    section { max-height: 70vh; overflow: auto; padding: 1rem 1.25rem; background: #2a1215; color: #ffe9e9;
      border-bottom: 3px solid #ff6b6b; font: 1rem/1.45 system-ui, sans-serif; overflow-wrap: anywhere }
    h2 { margin: 0 5rem 0.25rem 0; font-size: 1.0625rem }
    p { margin: 0.25rem 0 } pre { margin: 0.5rem 0; white-space: pre-wrap; font: 0.875rem/1.5 ui-monospace, monospace }
    .code { padding: 0.5rem 0.75rem; border-radius: 0.375rem; background: #00000055 }
    button { font: inherit; padding: 0.4rem 0.9rem; border: 1px solid #ff9c9c; border-radius: 0.375rem;
      background: none; color: inherit; cursor: pointer }
    .close { position: absolute; top: 0.75rem; right: 0.75rem }`;

  function element(tag, text, className = "") {
    const made = document.createElement(tag);
    made.textContent = text;
    made.className = className;
    return made;
  }

  function show(title, ...parts) {
    const root = box.shadowRoot ?? box.attachShadow({ mode: "open" });
    const section = document.createElement("section");
    section.setAttribute("role", "alert");
    const close = element("button", "Close", "close");
    close.onclick = () => box.remove();
    section.append(close, element("h2", title), ...parts);
    root.replaceChildren(element("style", style), section);
    document.documentElement.append(box);
  }

  function showTrace(text) {
    const places = [...text.matchAll(/File "([^"]+)", line (\d+).*\n(?: {4}(.*))?/g)].map(
      ([, file, line, code]) => ({ file: file.replace(/^.*\/site-packages\//, ""), line, code }),
    );
    // Skip library frames, which do not tell the author what to change. The traceback has them.
    const last = places.findLast(({ file }) => own.includes(file.split("/")[0]));
    const message = text
      .trim()
      .split("\n")
      .findLast((line) => /^\w/.test(line));
    const details = document.createElement("details");
    details.append(element("summary", "Traceback"), element("pre", text));
    const parts = last
      ? [
          element("p", `src/${last.file}, line ${last.line}`),
          element("pre", last.code ?? "", "code"),
        ]
      : [];
    show(message ?? "Python has an error", ...parts, details);
  }

  function showData(text) {
    const button = element("button", "Start with empty data");
    button.onclick = startOver;
    show(
      "The stored data does not fit the new code",
      element("pre", text, "code"),
      element("p", "If nobody uses this page yet, you can start with empty data in all windows."),
      button,
    );
  }

  function showNondeterminism(text) {
    const local = text.replace(/^\S*\/site-packages\/(\S+):(\d+)/, "src/$1, line $2");
    show("The windows would not have the same state", element("p", local));
  }

  const SHOW = { data: showData, error: showTrace, nondeterminism: showNondeterminism };
  addEventListener("raft-web-error", ({ detail }) => SHOW[detail.kind](detail.text));
  // Errors of Python functions that JavaScript has called, such as those given to `listen`.
  const onError = (error) => error?.name === "PythonError" && showTrace(error.message);
  addEventListener("error", ({ error }) => onError(error));
  addEventListener("unhandledrejection", ({ reason }) => onError(reason));

  // --- changes of the sources -------------------------------------------------------------------

  let styles;
  let showsError = false;
  new EventSource("../dev/events").onmessage = ({ data }) => {
    const now = JSON.parse(data);
    if (now.error) {
      show(
        now.error.message,
        element("p", now.error.place),
        element("pre", now.error.code, "code"),
      );
    } else if (now.page !== page) {
      if (parent === window) location.reload();
      else parent.postMessage({ kind: "outdated" }, "*");
    } else if (styles !== undefined && now.styles !== styles) {
      for (const link of document.querySelectorAll("link[data-app-style]")) {
        link.href = `${link.href.split("?")[0]}?${now.styles}`;
      }
    }
    if (showsError && !now.error) box.remove();
    showsError = Boolean(now.error);
    styles = now.styles;
  };

  addEventListener("message", ({ data, source }) => {
    if (source === parent && data?.kind === "reload") location.reload(); // from windows.html
  });
})();
