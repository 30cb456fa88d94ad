// Runs before each page: injects a device's faults, and describes what the page shows.
{
  window.faults ??= {};
  const { faults } = window;
  const canSend = () => !["offline", "dead"].includes(faults.connectivity);
  const canReceive = () => canSend() && faults.connectivity !== "deaf";
  const sleep = (milliseconds) => new Promise((done) => setTimeout(done, milliseconds));

  // Connections are reliable and ordered, so a fault only holds their messages back.
  function queue(isOpen) {
    let last = Promise.resolve();
    return (deliver) => {
      const due = faults.connectivity === "slow" && sleep(300);
      last = last.then(async () => {
        await due;
        while (!isOpen()) await sleep(100);
        deliver();
      });
    };
  }
  function impair(connection) {
    const [outgoing, incoming] = [queue(canSend), queue(canReceive)];
    const [send, close] = [connection.send.bind(connection), connection.close.bind(connection)];
    connection.send = (data) => {
      const copy = data.slice();
      outgoing(() => [1, "open"].includes(connection.readyState) && send(copy));
    };
    connection.close = () => outgoing(close);
    connection.addEventListener("message", (event) => {
      if (!event.isTrusted) return;
      event.stopImmediatePropagation();
      incoming(() => connection.dispatchEvent(new MessageEvent("message", { data: event.data })));
    });
    return connection;
  }
  window.WebSocket = new Proxy(WebSocket, { construct: (kind, args) => impair(new kind(...args)) });

  function wrap(owner, name, wrapper) {
    const original = owner[name];
    owner[name] = function (...args) {
      return wrapper(() => original.apply(this, args), this, ...args);
    };
  }
  function unlessFull(write, storage) {
    if (!faults.full || storage === sessionStorage) return write();
    throw new DOMException("The quota has been exceeded.", "QuotaExceededError");
  }
  wrap(RTCPeerConnection.prototype, "createDataChannel", (create) => impair(create()));

  // The undo log is in localStorage itself, so that it is complete however the page ends.
  const [realTime, store] = [Date.now, Storage.prototype.setItem];
  const undoLog = () => JSON.parse(localStorage.getItem("undo") ?? "[]");
  const newerThan = (time) => undoLog().filter(([when]) => when > time);
  function undoably(write, storage, key) {
    if (storage === localStorage) {
      const log = [[realTime(), key, storage.getItem(key)], ...newerThan(realTime() - 60_000)];
      store.call(storage, "undo", JSON.stringify(log));
    }
    return write();
  }
  window.rollBack = (time) => {
    for (const [, key, old] of newerThan(time)) {
      if (old === null) delete localStorage[key];
      else localStorage[key] = old;
    }
    delete localStorage.undo;
  };
  for (const name of ["setItem", "removeItem"]) wrap(Storage.prototype, name, undoably);

  wrap(Storage.prototype, "setItem", unlessFull);
  for (const name of ["add", "put"]) wrap(IDBObjectStore.prototype, name, unlessFull);
  wrap(Date, "now", (now) => now() + 1000 * (faults.clockError ?? 0));
  Object.defineProperty(navigator, "onLine", { get: () => faults.connectivity !== "offline" });

  // Submits `earlyText` as soon as last_view.js enables a form, and so always before Python runs.
  new MutationObserver(() => {
    if (!window.earlyText || sessionStorage.early) return;
    const field = document.querySelector("form[data-works] input");
    if ((document.documentElement.dataset.raft ?? "loading") !== "loading") {
      sessionStorage.early = "too late";
    } else if (field) {
      field.value = window.earlyText;
      field.dispatchEvent(new Event("input", { bubbles: true }));
      field.form.requestSubmit();
      sessionStorage.early = "entered";
    }
  }).observe(document, { subtree: true, attributeFilter: ["data-works", "data-raft"] });

  const elements = [];
  window.elements = elements;
  window.describe = (node) => {
    if (node.nodeType !== Node.ELEMENT_NODE) return node.textContent;
    const attributes = Object.fromEntries(
      [...node.attributes].map((attribute) => [attribute.name, attribute.value]),
    );
    if (node.matches("input")) {
      Object.assign(attributes, { value: node.value, disabled: node.disabled });
    }
    const shown = [...node.childNodes].filter(
      (child) => !child.matches?.("[hidden], script, noscript"),
    );
    return [node.localName, attributes, shown.map(window.describe), elements.push(node) - 1];
  };
}
