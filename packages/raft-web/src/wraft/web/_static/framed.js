// Runs in an app's page that windows.mjs shows, and reports what Python cannot: that the page has
// loaded, and why it does not start. hosts/parent_page.py does the rest.
if (parent !== window) {
  const root = document.documentElement;
  const text = (name) => document.querySelector(`[data-field="${name}"]`).textContent;
  const report = () => {
    const screen = root.dataset.raft;
    const error = screen === "error" ? `${text("error-text")} ${text("error-hint")}` : "";
    parent.postMessage({ kind: "screen", screen, error }, "*");
  };
  new MutationObserver(report).observe(root, { attributeFilter: ["data-raft"] });
  report();

  // A window that opens must not take the focus from the one in which somebody types.
  const { focus } = HTMLElement.prototype;
  HTMLElement.prototype.focus = function (options) {
    if (document.hasFocus()) focus.call(this, options);
  };
}
