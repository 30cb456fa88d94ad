// Every page has this script inline, because it must run when no file can be loaded.
// builder/pages.py removes the indentation and the comments, which must have their own lines.
{
  // Some hosts redirect "todo/" to "todo", where relative URLs would resolve one folder too high.
  const { pathname, search, hash } = location;
  if (!/(\/|\/index|\.html)$/.test(pathname)) {
    history.replaceState(history.state, "", `${location.origin}${pathname}/${search}${hash}`);
  }

  // After a login (login.mjs), restore the link before any other script reads the address.
  const isAfterLogin = new URLSearchParams(search).has("login");
  if (isAfterLogin || !hash) {
    const key = `raft-web-login${new URL(".", location.href).pathname}`;
    let saved;
    try {
      saved = sessionStorage.getItem(key);
      sessionStorage.removeItem(key);
    } catch {
      // The browser blocks storage, which requirements.mjs reports.
    }
    if (isAfterLogin || saved) {
      history.replaceState(
        history.state,
        "",
        location.origin + location.pathname + (saved ?? hash),
      );
    }
  }

  // If a module cannot be loaded or parsed, none runs, so none can report it.
  const root = document.documentElement;
  const field = (name) => document.querySelector(`[data-field="${name}"]`);
  const { _ } = window.raftLanguage;
  const orUpload = (advice) =>
    [
      advice,
      _("If that does not help, the owner of the site must upload its files again, unaltered."),
    ].join(" ");

  const show = async (message, hint) => {
    await window.lastViewShown;
    if (root.dataset.raft === "check") {
      field("answer").textContent = message;
      field("advice").textContent = hint;
      document.querySelector('[data-action="again"]').onclick = () => location.reload();
    } else if (root.dataset.raft === "loading") {
      field("error-text").textContent = message;
      field("error-hint").textContent = hint;
      field("retry").onclick = () => location.reload();
      for (const section of document.querySelectorAll("[data-screen]")) {
        section.hidden = section.dataset.screen !== "error";
      }
      root.dataset.raft = "error";
      document.getElementById("raft-error").focus();
    }
  };

  const missing = (what) => [
    _("A part of this page was not loaded: {what}.", { what }),
    orUpload(_("Check your connection and any content blocker, then try again.")),
  ];

  // The browser says neither which module failed nor why, so request each one again.
  const diagnose = async (url) => {
    let response;
    try {
      response = await fetch(url, { cache: "reload" });
    } catch (error) {
      return missing(`${url} (${error.message})`);
    }
    if (!response.ok) return missing(`${url} (${response.status})`);
    const type = response.headers.get("Content-Type");
    if (/(java|ecma)script/i.test(type)) return undefined;
    return [
      type
        ? _("The web server sends {url} as {type}, so the browser does not run it.", { url, type })
        : _(
            "The web server sends {url} as a file without a type, so the browser does not run it.",
            { url },
          ),
      _(
        "The owner of the site must upload all its files, and serve .mjs files as text/javascript.",
      ),
    ];
  };

  const onError = async ({ target, filename, message }) => {
    const main = document.querySelector("script[data-main]");
    if (target === main) {
      const preloads = [...document.querySelectorAll("link[rel=modulepreload]")].map(
        ({ href }) => href,
      );
      const errors = await Promise.all([main.src, ...preloads].map(diagnose));
      show(
        ...(errors.find(Boolean) ??
          missing(_("{url} or a file that it imports", { url: main.src }))),
      );
    } else if (
      main &&
      filename?.endsWith(".mjs") &&
      filename.startsWith(new URL(".", main.src).href)
    ) {
      show(
        _("This page could not start: {error}", { error: `${message} (${filename}).` }),
        orUpload(_("Try again, or update your browser.")),
      );
    }
  };
  addEventListener("error", onError, { capture: true });
}
