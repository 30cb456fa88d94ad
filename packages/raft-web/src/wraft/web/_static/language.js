// Picks the page's language, and translates what is shown without Python (builder/wording.py).
// It is inline like guard.js, and follows the same rules for comments. Pages also load it as a file,
// because a host that minifies the inline script changes its hash, so that it does not run.
if (!window.raftLanguage) {
  const root = document.documentElement;
  const CHOICE = "raft-web-language";
  // Each message, and each `data-raft-text`, is an array with one text for each language.
  const { languages = [], messages = {} } = JSON.parse(
    document.getElementById("raft-languages")?.textContent ?? "{}",
  );

  const baseOf = (tag) => tag.split("-")[0];
  const closest = (wanted) =>
    languages.find(({ tag }) => tag.toLowerCase() === wanted) ??
    languages.find(({ tag }) => tag === baseOf(wanted)) ??
    languages.find(({ tag }) => baseOf(tag) === baseOf(wanted));

  let chosen;
  try {
    chosen = localStorage.getItem(CHOICE);
  } catch {
    // The browser blocks storage, which requirements.mjs reports.
  }
  const wanted = [chosen ?? "", ...navigator.languages].map((tag) => closest(tag.toLowerCase()));

  const translatePage = () => {
    for (const element of document.querySelectorAll("[data-raft-text]")) {
      const text = JSON.parse(element.dataset.raftText)[languages.indexOf(language.current)];
      if (element.textContent !== text) element.textContent = text;
    }
  };

  const language = {
    all: languages,
    // The best one first. The last resort is the app's own.
    preferred: [...new Set([...wanted, languages[0]])].filter(Boolean),
    // Undefined if the app declares no language.
    current: undefined,
    use(next) {
      language.current = next;
      root.lang = next.tag;
      root.dir = next.direction;
      translatePage();
    },
    remember: (tag) => localStorage.setItem(CHOICE, tag),
    _(message, values = {}) {
      const text = messages[message]?.[languages.indexOf(language.current)] ?? message;
      // Isolated, a left-to-right value cannot reorder the sentence around it.
      const shown = (value) =>
        language.current?.direction === "rtl" ? `\u2068${value}\u2069` : value;
      return text.replace(/\{(\w+)\}/g, (all, name) =>
        name in values ? shown(values[name]) : all,
      );
    },
  };
  // Not a global `_`, which an app's scripts may define.
  window.raftLanguage = language;

  if (languages.length) {
    language.use(language.preferred[0]);
    // An observer runs before the browser paints what it has parsed so far.
    const observer = new MutationObserver(translatePage);
    observer.observe(root, { childList: true, characterData: true, subtree: true });
    const finish = () => {
      observer.disconnect();
      translatePage();
    };
    document.addEventListener("readystatechange", finish, { once: true });
  }
}
