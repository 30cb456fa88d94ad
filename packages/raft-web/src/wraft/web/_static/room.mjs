// The room of a view that is a JavaScript module. `python` is a ModuleRoot (_view/javascript.py).

// An object would list keys such as "12" first and in numeric order, so they are parsed as "~12".
const NUMERIC_KEY = /[{,]"(?=~*\d+":)/g;
const mark = (key) => (typeof key === "string" && /^~*\d+$/.test(key) ? `~${key}` : key);
const unmark = (key) => (key[0] === "~" && /^~+\d+$/.test(key) ? key.slice(1) : key);
const isObject = (value) => typeof value === "object" && value !== null;

function decode(text, old) {
  const message = JSON.parse(text.replace(NUMERIC_KEY, "$&~"));
  for (const [path, number] of message[1]) {
    const key = mark(path.pop());
    const parent = path.reduce((value, step) => value[mark(step)], message);
    parent[key] = /\d/.test(number) ? BigInt(number) : Number(number);
  }
  return share(old, message[0]);
}

// Returns `fresh`, frozen and with the unchanged parts of `old`, which memoized components skip.
function share(old, fresh) {
  if (!isObject(fresh)) return fresh;
  if (Array.isArray(fresh)) {
    const before = Array.isArray(old) ? old : [];
    const byId = new Map(before.map((item, index) => [item?.id ?? index, item]));
    const items = fresh.map((item, index) => share(byId.get(item?.id ?? index), item));
    const isSame = old === before && items.length === old.length;
    return isSame && items.every((item, i) => Object.is(item, old[i])) ? old : Object.freeze(items);
  }
  const before = isObject(old) && !Array.isArray(old) ? old : {};
  const oldKeys = Object.keys(before);
  const entries = Object.keys(fresh).map((marked) => {
    const key = unmark(marked);
    return [key, share(Object.hasOwn(before, key) ? before[key] : undefined, fresh[marked])];
  });
  const isKept = ([key, value], i) => key === oldKeys[i] && Object.is(value, before[key]);
  if (old === before && entries.length === oldKeys.length && entries.every(isKept)) return old;
  const object = Object.freeze(Object.setPrototypeOf(Object.fromEntries(entries), null)); // no "toString"
  const keys = entries.map(([key]) => key);
  const isInOrder = Object.keys(object).every((key, i) => key === keys[i]);
  return isInOrder ? object : new Proxy(object, { ownKeys: () => keys });
}

const toError = (properties) => Object.assign(new Error(properties.message), properties);
const isRefusal = (error) => error instanceof Error && error.name === "Refused";

const MAX_CACHED_QUERIES = 1000;

// Plain JSON would reject a bigint, and confuse NaN with null, and any two sets.
function keyPart(_, value) {
  if (value === undefined) return undefined;
  if (!isObject(value)) return `${typeof value} ${value}`;
  return Symbol.iterator in value ? [...value] : value;
}

// The order of the arguments does not matter, but that within a dict may.
function keyOf(args) {
  const isPlain = isObject(args) && !(Symbol.iterator in args);
  const byName = (a, b) => (a[0] < b[0] ? -1 : 1);
  return JSON.stringify(
    isPlain ? Object.fromEntries(Object.entries(args).sort(byName)) : args,
    keyPart,
  );
}

// Returns a function to call when the state has changed. It returns a new `snapshot.query`, so
// that whatever a view has memoized on the old one is computed again.
function cachedQueries(python) {
  const names = decode(python.queries());
  const cache = new Map(); // the least recently used first
  let version = 0;

  function run(name, args = {}) {
    const key = name + keyOf(args);
    let entry = cache.get(key);
    if (entry?.version !== version) {
      entry = { version, outcome: decode(python.query(name, [args]), entry?.outcome) };
    }
    cache.delete(key);
    cache.set(key, entry);
    if (cache.size > MAX_CACHED_QUERIES) cache.delete(cache.keys().next().value);
    if (entry.outcome.error) throw toError(entry.outcome.error);
    return entry.outcome.value;
  }

  return () => {
    version++;
    return Object.freeze(
      Object.fromEntries(names.map((method) => [method, (args) => run(method, args)])),
    );
  };
}

// Mounts the module's default export, and returns the function that publishes a new snapshot.
export function mountModule(module, element, python) {
  const listeners = new Set();
  const shown = new WeakSet(); // errors that the shell has shown to the user
  const renewQueries = cachedQueries(python);
  let data, state, query, me, snapshot, isBatching;

  // A refusal that is thrown synchronously has interrupted the view, like any other error.
  function report(error, { isRejection = false } = {}) {
    if (!error || shown.has(error)) return;
    if (isObject(error)) shown.add(error);
    if (isRejection && isRefusal(error)) call("show_refusal", error.message);
    else {
      python.report(
        String(error.message ?? error)
          .trim()
          .split("\n")
          .pop(),
      );
    }
  }

  function attempt(action) {
    try {
      action();
    } catch (error) {
      console.error(error);
      report(error);
    }
  }

  const promise = (start) =>
    new Promise((resolve, reject) => {
      start((text) => {
        snapshot = undefined; // Code that awaits a command sees its effect.
        const outcome = decode(text);
        if (!outcome.error) return resolve(outcome.value);
        const error = toError(outcome.error);
        if (outcome.isShown) shown.add(error);
        reject(error);
      });
    });

  const call = (name, ...args) => decode(python.call(name, args));

  function get() {
    if (snapshot) return snapshot;
    data = decode(python.snapshot(), data);
    const text = python.changed_state();
    if (text) [state, query] = [decode(text, state), renewQueries()];
    snapshot = {
      ...data,
      state,
      query,
      nameOf: (person, fallback = "") => call("name_of", person, fallback),
      secondsUntil: (when) => call("seconds_until", when),
    };
    // Reading it makes the shell ask who the user is.
    Object.defineProperty(snapshot, "me", { get: () => (me = decode(python.me(), me)) });
    // Reading it makes the shell tell the creator to keep the owner link.
    Object.defineProperty(snapshot, "isOwner", { get: () => python.is_owner() });
    queueMicrotask(notify); // `snapshot` has cancelled the shell's refresh.
    return Object.freeze(snapshot);
  }

  let notified;
  function notify() {
    if (notified === get()) return;
    notified = snapshot;
    for (const listener of [...listeners]) attempt(listener);
  }

  function publish() {
    snapshot = undefined;
    attempt(notify);
  }

  const propose = (name, args = {}) =>
    promise((settle) => {
      if (!python.propose(name, [args], settle)) return;
      element.dispatchEvent(new Event("raft-proposed", { bubbles: true })); // for last_view.js
      snapshot = undefined;
      if (isBatching) return;
      // A controlled input needs the change within its event, but a loop must not draw each one.
      isBatching = true;
      publish();
      queueMicrotask(() => {
        isBatching = false;
        attempt(notify);
      });
    });

  const commands = {};
  const command = (_, name) => {
    if (typeof name !== "string" || name === "then") return undefined;
    const key = `do ${name}`;
    commands[key] ??= (args) => propose(name, args);
    return commands[key];
  };
  const room = Object.freeze({
    get,
    subscribe(listener) {
      const own = () => listener();
      listeners.add(own);
      return () => void listeners.delete(own);
    },
    do: new Proxy({}, { get: command }),
    isRefusal,
    discard: (change) => python.discard(change.id),
    link: (route) => call("link", route),
    navigate: (route, { replace = false } = {}) => {
      const before = location.href;
      python.navigate(route, replace);
      // An input that is bound to the route needs the change within its event.
      if (location.href !== before) publish();
    },
    setTitle: (title) => void call("set_title", title),
    setActivity: (activity) => void call("set_activity", activity),
    invite: () => void call("invite"),
    openMenu: () => void call("open_menu"),
    askName: () => promise((settle) => python.call("ask_name", [], settle)),
    confirm: (question, yes = "") =>
      promise((settle) => python.call("confirm", [question, yes], settle)),
  });

  addEventListener("error", ({ error }) => report(error));
  addEventListener("unhandledrejection", (event) => {
    // Awaiting a command is optional, so these are not errors of the view.
    if (isRefusal(event.reason) || shown.has(event.reason)) event.preventDefault();
    report(event.reason, { isRejection: true });
  });
  element.replaceChildren(); // the nodes of last_view.js
  attempt(() => {
    if (module instanceof Error) throw module;
    if (typeof module?.default === "function") return module.default(room, element);
    throw new Error(
      "the app has no view. Pass one to App, or set `view` in [tool.wraft] to a module whose " +
        "default export takes (room, element)",
    );
  });
  return publish;
}
