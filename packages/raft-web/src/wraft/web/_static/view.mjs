// Shows the elements of wraft.web.html with Preact, and passes their events to wraft.web._view.rendering.
import { h, render } from "./preact.mjs";

const isBox = ({ type }) => type === "checkbox" || type === "radio";

// A number field that the browser treats as a text field, so that it cannot misread it.
const isNumberText = (field) => field.dataset?.type === "number";

const contents = new WeakMap(); // of files, in base64; null if a file cannot be read

const readFile = (file) =>
  new Promise((resolve) => {
    const reader = new FileReader();
    reader.onloadend = () => {
      const url = /** @type {string | null} */ (reader.result);
      resolve(contents.set(file, url && (file.size ? url.slice(url.lastIndexOf(",") + 1) : "")));
    };
    reader.readAsDataURL(file);
  });

// wraft.web._view.forms describes the objects.
function fieldValue(field) {
  if (field.type === "checkbox") return field.checked;
  if (field.type === "range") return field.valueAsNumber;
  if (field.type === "number" || isNumberText(field)) {
    const { min, max, step, value, dataset } = field;
    const limits = isNumberText(field) ? { min, max, step } : undefined;
    return { number: value.toWellFormed?.() ?? value, given: dataset.number, limits };
  }
  if (field.type === "file") {
    const files = [...field.files].map((file) => ({ size: file.size, data: contents.get(file) }));
    return { files, text: field.value };
  }
  if (field.type === "select-multiple")
    return [...field.selectedOptions].map((option) => option.value);
  return field.value?.toWellFormed?.() ?? field.value ?? null;
}

const modifiersOf = (event) =>
  ["Control", "Alt", "Shift", "Meta"]
    .map((name) => (event.getModifierState?.(name) ? `${name}+` : ""))
    .join("");

// Where to look for a control if `node` goes: around it, and in rows beside its own.
function surroundings(node, root) {
  if (node === root) return [root];
  const rows = [node.nextElementSibling, node.previousElementSibling].filter(
    (sibling) => node.matches("li, tr, [role=none]") && sibling,
  );
  return [node, ...rows, ...surroundings(node.parentNode, root)];
}

function focusFirst(places) {
  for (const place of places.filter((candidate) => candidate.isConnected)) {
    for (const control of place.querySelectorAll("a, button, input, select, textarea")) {
      if (document.activeElement !== document.body) return;
      control.focus(); // does nothing if it is hidden or disabled
    }
  }
}

// The browser gives the focus back when a dialog closes.
function setOpen(dialog, open) {
  if (!open) return dialog.close();
  if (dialog.open) return;
  dialog.showModal();
  dialog.querySelector("[data-autofocus]")?.focus();
  dialog.scrollTop = 0;
}

function fieldsOf(form, submitter) {
  const counts = (field) =>
    field.matches("button, [type=submit]")
      ? field === submitter
      : field.matches("input, select, textarea") && (field.type !== "radio" || field.checked);
  const values = new Map();
  const namesakes = new Map();
  for (const field of [...form.elements].filter((element) => element.name && counts(element))) {
    if (field.type === "checkbox" && field.hasAttribute("value")) {
      values.set(
        field.name,
        [values.get(field.name) ?? [], field.checked ? field.value : []].flat(),
      );
    } else {
      const each = [...(namesakes.get(field.name) ?? []), fieldValue(field)];
      namesakes.set(field.name, each);
      values.set(field.name, each.length > 1 ? { each } : each[0]);
    }
  }
  return Object.fromEntries(values);
}

// Preact would overwrite what the user types. So `value` and `checked` of fields are set here.
// For each field: which of the two, what the view has `given`, and what it showed before any edit.
const fields = new WeakMap();

// A `select` with `multiple` has no property for all chosen values, so it gets this one.
const CHOICES = {
  configurable: true,
  get() {
    return JSON.stringify(fieldValue(this).sort());
  },
  set(json) {
    const values = JSON.parse(json);
    for (const option of this.options) option.selected = values.includes(option.value);
  },
};

function fill(dom, force) {
  const field = fields.get(dom);
  if (!field) return;
  const { name, given, unedited } = field;
  if (dom[name] !== given) {
    if (dom[name] !== unedited && !force) return;
    const { selectionStart, selectionEnd, value } = dom;
    dom[name] = given;
    if (value && selectionStart != null && dom.matches(":focus")) {
      dom.setSelectionRange(selectionStart, selectionEnd);
    }
  }
  field.unedited = dom[name];
}

// Chromium drops a character that does not fit into a number field, so that 12,50 becomes 1250 and
// 1.200.000 becomes 1.2. So such a character turns it into a text field. In a page that has a
// language, it is one from the start.
function keepTypedNumber(event) {
  const { target: field, data } = event;
  if (field.type !== "number" || !data || !event.cancelable) return;
  const text = data.length > 1 ? data : field.value + data; // Its selection is unknown.
  const hasOtherSymbol = /[^\d\s\p{L}.+-]/u.test(data);
  const hasTwoPoints = data.includes(".") && /\..*\./.test(text);
  if (!hasOtherSymbol && !hasTwoPoints) return;
  event.preventDefault();
  Object.assign(field, { type: "text", inputMode: field.inputMode || "decimal", value: text });
  field.dataset.type = "number";
  field.setSelectionRange(text.length, text.length);
  field.dispatchEvent(new Event("input", { bubbles: true }));
  // The browser reports a change only if the user types more.
  const change = () =>
    field.value === text && field.dispatchEvent(new Event("change", { bubbles: true }));
  field.addEventListener("blur", change, { once: true });
}

// A field's error blocks its form, so it lasts only until the next edit or attempt.
const blamed = new Set();

function blame(field, text) {
  field.setCustomValidity(text);
  blamed.add(field);
}

function clearErrors({ type, key, target }) {
  if (type === "keydown" && key !== "Enter") return;
  if (type === "click" && !target.closest("button, input")?.form) return;
  for (const field of blamed) field.setCustomValidity("");
  blamed.clear();
}

function describeInvalid(field) {
  const { type, min, max, minLength, maxLength, title, validity } = field;
  const error = Object.keys(ValidityState.prototype).find((flag) => validity[flag]);
  return { error, type, min, max, minLength, maxLength, title };
}

const reading = new WeakSet(); // the forms whose files are being read

// What Python can do about the "submit" of a form, or the "input" or "change" of a field.
function feedback(event) {
  const { target, submitter } = event;
  const isForm = event.type === "submit";
  const named = (name) =>
    isForm ? [...target.elements].filter((element) => element.name === name) : [target];
  return {
    reset() {},
    undo() {},
    ...(isForm && submission(target)),
    // Returns false if nobody can edit the field.
    complain(name, text, place = 0) {
      const field = named(name)[place] ?? named(name)[0];
      for (const file of field.files ?? []) contents.delete(file);
      blame(field, text);
      return !field.reportValidity();
    },
    // The event is then repeated, so it has what was typed meanwhile, and the form is reset as usual.
    async readFiles(name) {
      event.stopPropagation();
      if (isForm) reading.add(target);
      await Promise.all(named(name).flatMap((field) => [...(field.files ?? [])].map(readFile)));
      reading.delete(target);
      if (!isForm) target.dispatchEvent(new Event(event.type, { bubbles: true }));
      else HTMLFormElement.prototype.requestSubmit.call(target, submitter?.form ? submitter : null);
    },
  };
}

// Resets a form, and restores what it had.
function submission(form) {
  const parts = [...form.querySelectorAll("input:not([type=file]), textarea, option")].map(
    (dom) => {
      const name = dom.matches("option") ? "selected" : isBox(dom) ? "checked" : "value";
      return { dom, name, sent: dom[name], fresh: undefined };
    },
  );
  const uploads = [...form.querySelectorAll("input[type=file]")].map((dom) => ({
    dom,
    files: [...dom.files],
  }));
  return {
    reset() {
      HTMLFormElement.prototype.reset.call(form);
      for (const field of form.elements) fill(field, true); // also those that the handler has drawn
      for (const part of parts) part.fresh = part.dom[part.name];
    },
    undo() {
      const unedited = parts.filter(({ dom, name, fresh }) => dom[name] === fresh);
      for (const { dom, name, sent } of unedited) dom[name] = sent;
      for (const { dom, files } of uploads.filter((upload) => !upload.dom.files.length)) {
        const transfer = new DataTransfer();
        for (const file of files) transfer.items.add(file);
        dom.files = transfer.files;
      }
    },
  };
}

// The rows of a `grouped` list are in groups, which the browser skips while they are out of sight.
// Preact cannot move a node to another parent, so each row is a root of its own, placed here.
const GROUP_SIZE = 32; // rows; a group is split when it has twice as many
const lists = new WeakMap(); // the rows of each list

const isRendered = (row) => row.checkVisibility?.({ contentVisibilityAuto: true }) ?? true;

function createGroup() {
  const group = Object.assign(document.createElement("div"), { role: "none" });
  // The clip margin leaves room for bullets and focus rings.
  group.style = `content-visibility: auto; overflow-clip-margin: 3rem;
    display: inherit; flex-direction: inherit; gap: inherit`;
  return group;
}

function moveRow(row, group, next) {
  if (row.isConnected && group.moveBefore) group.moveBefore(row, next);
  else group.insertBefore(row, next);
}

// A skipped group keeps its last height, and would move the page when it comes into view later.
function remeasure(group) {
  group.style.contentVisibility = "visible";
  requestAnimationFrame(() =>
    requestAnimationFrame(() => (group.style.contentVisibility = "auto")),
  );
}

function balanceGroups(list) {
  for (let group = list.firstChild, next; group; group = next) {
    const rows = group.childElementCount < 2 * GROUP_SIZE ? [] : [...group.children];
    while (rows.length >= 2 * GROUP_SIZE) {
      group.after(createGroup());
      for (const row of rows.splice(-GROUP_SIZE)) moveRow(row, group.nextSibling, null);
    }
    next = group.nextSibling;
    if (!group.firstChild) group.remove();
    const estimate = `calc(${group.childElementCount} * var(--row-height, 3rem))`;
    group.style.containIntrinsicBlockSize = `auto ${estimate}`;
  }
}

function drawRows(list, nodes, child) {
  const rows = lists.get(list) ?? [];
  // Most changes leave nearly all rows at both ends as they are.
  let [start, end, oldEnd] = [0, nodes.length, rows.length];
  while (start < end && rows[start]?.node === nodes[start]) start++;
  while (start < Math.min(end, oldEnd) && rows[oldEnd - 1].node === nodes[end - 1]) {
    end--;
    oldEnd--;
  }
  const old = rows.slice(start, oldEnd).map((row, index) => Object.assign(row, { index }));
  const byKey = new Map(old.map((row) => [row.node.key, row]));
  const drawn = nodes.slice(start, end).map((node) => {
    const row = byKey.get(node.key) ?? { root: document.createElement("div") };
    byKey.delete(node.key);
    row.node = node;
    render(child(node), row.root);
    return row.root.firstChild ? Object.assign(row, { dom: row.root.firstChild, index: -1 }) : row;
  });
  const staying = new Set(drawn);
  const leaving = old.filter((row) => !staying.has(row)).map((row) => row.dom);
  const skipped = leaving.filter((dom) => dom.isConnected && !isRendered(dom));
  new Set(skipped.map((dom) => dom.parentNode)).forEach(remeasure);
  for (const dom of leaving) dom.remove();
  let previous = rows[start - 1]?.dom;
  let last = -1; // the old index of the last row that has stayed in place
  for (const [place, { dom, index }] of drawn.entries()) {
    // If the next row came before this one, it is enough to move this one.
    const next = drawn[place + 1]?.index;
    if (last < index && !(last < next && next < index)) last = index;
    else {
      const group = previous?.parentNode ?? list.firstChild ?? list.appendChild(createGroup());
      moveRow(dom, group, previous ? previous.nextSibling : group.firstChild);
    }
    previous = dom;
  }
  lists.set(list, rows.slice(0, start).concat(drawn, rows.slice(oldEnd)));
  // Not otherwise: a library that drags a row may have emptied its group for a moment.
  if (drawn.length || old.length) balanceGroups(list);
}

// A browser's translation replaces text nodes, and Preact would keep updating the detached ones.
// So each element with text gets the property `wraftChildren`, which changes whenever its children
// do. Preact sets it before it changes them, which is the moment to put its own nodes back.
const SVG_TEXT = /^(text|title|tspan)$/; // there Preact would make the property an attribute
const ownNodes = new WeakMap();
const changing = new Set();

function undoTranslation(dom) {
  const nodes = ownNodes.get(dom);
  if (nodes?.some((child) => child instanceof Text && child.parentNode !== dom)) {
    dom.replaceChildren(...nodes);
  }
  changing.add(dom);
}

function noteOwnNodes() {
  for (const dom of changing) {
    const nodes = []; // `childNodes` is slower
    for (let node = dom.firstChild; node; node = node.nextSibling) nodes.push(node);
    ownNodes.set(dom, nodes);
  }
  changing.clear();
}

Object.defineProperty(HTMLElement.prototype, "wraftChildren", {
  configurable: true,
  set() {
    undoTranslation(this);
  },
});

const hasText = (node) => typeof node === "string" || (Array.isArray(node) && node.some(hasText));

function outline(node) {
  if (Array.isArray(node)) return `[${node.map(outline).join("\0")}]`;
  return node?.tag
    ? `<${node.tag} ${node.key} ${node.props.name}>`
    : node == null
      ? ""
      : `"${node}`;
}

// When rows move, a click may land on another row than the one that the user aimed at.
// If the user's own click removed a row, or moved or replaced its button or link, that is the second
// half of a double click. Not every browser counts taps in `detail`, so those are timed here.
const DOUBLE_TAP = { milliseconds: 400, pixels: 24 };
// If a row could not be kept in place, it is a click too soon for the user to have reacted.
const REACTION_TIME = 600; // milliseconds

const isNear = (tap, last) => Math.hypot(tap.x - last?.x, tap.y - last?.y) < DOUBLE_TAP.pixels;

const measureRows = (root) =>
  [...root.querySelectorAll("li, tr")]
    .filter(isRendered)
    .map((row) => ({ row, box: row.getBoundingClientRect() }));

const rowAt = (rows, { x, y }) =>
  rows.findLast(({ box }) => box.left <= x && x < box.right && box.top <= y && y < box.bottom)?.row;

// Ignores such clicks. Returns a function to call after a change that the user did not cause,
// with the rows as they were measured before it.
function ignoreStrayClicks(root) {
  let lastClick, wasRepeated, mouse, isTouch;
  let shifts = []; // where the rows and the mouse were before each drawing that moved rows
  let shiftsAtPress = [];
  const recentShifts = () => shifts.filter(({ time }) => performance.now() - time < REACTION_TIME);
  const listen = (kind, listener) => root.addEventListener(kind, listener, { capture: true });

  function isRepeated({ target, detail, timeStamp, x, y }) {
    const first = lastClick;
    const control = detail ? target.closest("a, button") : null; // A key starts no double click.
    lastClick = { row: target.closest("li, tr"), control, timeStamp, x, y };
    const isRowGone = first?.row && !first.row.isConnected;
    if (!isRowGone && (!first?.control || first.control === control)) return false;
    const isSoon = timeStamp - first.timeStamp < DOUBLE_TAP.milliseconds;
    return detail > 1 || (isTouch && isSoon && isNear(lastClick, first));
  }

  // A mouse that has moved since then was aimed again.
  const missesRow = (event) =>
    [...shiftsAtPress, ...recentShifts()]
      .filter((shift) => isTouch || isNear(event, shift.mouse))
      .some(({ rows }) => rowAt(rows, event) !== rowAt(measureRows(root), event));

  function check(event) {
    if (event.type === "click") wasRepeated = isRepeated(event); // also holds for its "dblclick"
    const isStray = wasRepeated || missesRow(event);
    if (!isStray || !event.detail) return; // The keyboard's clicks have no `detail`.
    event.preventDefault();
    event.stopPropagation();
  }

  listen("pointermove", ({ x, y }) => (mouse = { x, y }));
  listen("pointerdown", ({ pointerType }) => {
    [isTouch, shiftsAtPress] = [pointerType !== "mouse", recentShifts()];
  });
  listen("click", check);
  listen("dblclick", check);
  return (rows) => {
    const hasMoved = ({ row, box }) => {
      const now = row.getBoundingClientRect();
      return now.x !== box.x || now.y !== box.y || now.height !== box.height;
    };
    if (rows.some(hasMoved)) shifts = [...recentShifts(), { rows, mouse, time: performance.now() }];
  };
}

// Other people's changes do not move the rows on the screen: the page scrolls along with them, and
// a removed row leaves a gap until the user pauses. The browsers' own scroll anchoring holds only
// one element, fails at both ends of the page, and is missing in Safari.
const PAUSE = 3000; // milliseconds

// Applies a style until the result is cancelled. The attribute `style` belongs to the view.
const holdStyle = (element, style) => element.animate([style, style], { fill: "both" });

function scrollsWithPage(element) {
  if (!element || element === document.body) return true;
  const { position, overflowY } = getComputedStyle(element);
  if (/fixed|sticky/.test(position) || /auto|scroll/.test(overflowY)) return false;
  return scrollsWithPage(element.parentElement);
}

const isOnScreen = ({ box }) => box.bottom > 0 && box.top < innerHeight;
const isStacked = ({ row }) => row.offsetHeight > 0 && getComputedStyle(row).display !== "inline";
const shiftOf = ({ row, box }) => row.getBoundingClientRect().top - box.top;

// The first row that is still just above its successor: the page must not follow a reordered one.
const findAnchor = (rows) =>
  rows.find((measured, index) => {
    const next = rows[index + 1] ?? measured;
    const approach = shiftOf(measured) - shiftOf(next);
    return -1 < approach && approach <= next.box.top - measured.box.top;
  });

// Keeps a page that has shrunk long enough for the scroll position `top`, until the user scrolls up.
let extension;

function extendPage(top) {
  extension?.style.cancel();
  const minHeight = `${top + innerHeight}px`;
  extension =
    top > 0 ? { top, style: holdStyle(document.documentElement, { minHeight }) } : undefined;
}

addEventListener("scroll", () => scrollY < extension?.top - 1 && extendPage(scrollY));

function scrollAlong(anchor) {
  const shift = shiftOf(anchor);
  if (Math.abs(shift) < 1) return;
  const top = scrollY + shift;
  extendPage(top);
  scrollTo({ top, behavior: "instant" });
}

// Returns a function to call before a drawing, which returns one to call after it.
function keepRowsInPlace(root) {
  const noteShift = ignoreStrayClicks(root);
  const gaps = [];
  let pauseTimer;

  function leaveGaps(rows) {
    if (rows.some(({ row, box }) => row.getBoundingClientRect().x !== box.x)) return; // a grid
    for (const measured of rows) {
      if (shiftOf(measured) > -1) continue;
      const margin = parseFloat(getComputedStyle(measured.row).marginTop) - shiftOf(measured);
      gaps.push(holdStyle(measured.row, { marginTop: `${margin}px` }));
      if (gaps.length === 1) awaitPause();
    }
  }

  function awaitPause() {
    clearTimeout(pauseTimer);
    if (gaps.length) pauseTimer = setTimeout(closeGaps, PAUSE);
  }

  function closeGaps() {
    const restore = watch({ isOwn: false });
    for (const gap of gaps.splice(0)) gap.cancel();
    restore?.();
  }

  function watch({ isOwn }) {
    if (document.hidden || (isOwn && !extension)) return undefined;
    const rows = measureRows(root);
    const seen = rows.filter(isOnScreen);
    const isScrolled = seen.length > 0 && scrollY > 0; // At the top, new rows should come into view.
    return () => {
      const staying = seen.filter(isStacked);
      const isEmptied =
        extension && seen.length > 0 && !measureRows(root).filter(isOnScreen).some(isStacked);
      if (isEmptied) extendPage(0); // Otherwise the user would look at a blank screen.
      if (isOwn) return;
      const anchor = findAnchor(staying);
      if (anchor && scrollsWithPage(anchor.row)) {
        if (isScrolled) scrollAlong(anchor);
        if (seen.some(({ row }) => !row.isConnected)) leaveGaps(staying);
      }
      noteShift(rows);
    };
  }

  root.addEventListener("pointerdown", awaitPause, { capture: true });
  return watch;
}

// Returns the function that takes the JSON of `wraft.web._view.rendering.Encoder`.
export function mount(root, onEvent) {
  const known = new Map(); // elements by id
  const focused = new WeakMap(); // the last `autofocus` of each DOM node
  let afterDrawing; // a list while Preact draws
  let typedIn; // the field whose handler runs
  let isTyping; // whether that handler is for "input"
  let address = location.hash; // at the last drawing
  let composing; // the field in which an input method is open

  const resolve = (node) => {
    if (typeof node === "number") return known.get(node);
    if (Array.isArray(node)) return node.map(resolve);
    if (node?.tag) node.children = node.children.map(resolve);
    if (node?.id) known.set(node.id, node);
    return node;
  };

  // Preact skips only a component that it has seen before, so each element with a key is one.
  const Keyed = ({ node }) => make(node);

  const child = (node) => {
    if (Array.isArray(node)) return node.map(child);
    if (!node?.tag) return node;
    if (node.key == null) return make(node);
    node.vnode ??= h(Keyed, { key: node.key, node });
    return node.vnode;
  };

  function make(node) {
    const { autofocus, grouped, modal, ...props } = node.props;
    if (autofocus) props["data-autofocus"] = ""; // for last_view.js
    const events = node.events ?? {};
    if ("paste" in events) props["data-paste"] = ""; // likewise
    for (const [kind, how] of Object.entries(events)) {
      if (kind === "mount") continue;
      props[kind === "key" ? "onKeyDown" : `on${kind}`] = (event) => handle(node, kind, how, event);
    }
    // The event "close" comes a frame after Escape, and a drawing in between would open it again.
    if (modal !== undefined && props.onclose) {
      const closed = props.onclose;
      props.oncancel ??= (event) => event.target === event.currentTarget && closed(event);
      props.onclose = (event) => event.target.open || closed(event);
    }
    const name = isBox(props) ? "checked" : "value";
    const isField = /^(input|select|textarea)$/.test(node.tag);
    const given = name === "checked" ? props.checked : props.value;
    if (isField) delete props[name];
    if (isBox(props) && "value" in props) props.defaultValue = props.value; // Preact omits "on"
    // Otherwise Preact reuses one field as another, along with the text typed into it.
    if (isField && props.name) props.key = `${props.name} ${props.defaultValue}`;
    if (hasText(node.children) && !SVG_TEXT.test(node.tag)) {
      props.wraftChildren = outline(node.children);
    }
    if (grouped) Object.assign(props, { key: "grouped", role: props.role ?? "list" });
    if (isField || grouped || autofocus !== undefined || modal !== undefined || "mount" in events) {
      props.ref = (dom) => {
        if (!dom) return;
        if (grouped) drawRows(dom, node.children.flat(Infinity).filter(Boolean), child);
        // A list's value also changes with its options, which is not an edit.
        if (isField) give(dom, name, given, node.tag === "select" && "change" in events);
        if (!focused.has(dom) && "mount" in events) {
          afterDrawing.push(() => onEvent(node.id, "mount", "null", dom));
        }
        if (autofocus && autofocus !== focused.get(dom)) afterDrawing.push(() => dom.focus());
        focused.set(dom, autofocus);
        if (modal !== undefined) afterDrawing.push(() => setOpen(dom, modal));
      };
    }
    return h(node.tag, props, grouped ? null : node.children.map(child));
  }

  function give(dom, name, value, force) {
    if (value === undefined) return void fields.delete(dom);
    if (dom.type === "select-multiple") {
      name = "choices";
      value = JSON.stringify([value].flat().map(String).sort());
      Object.defineProperty(dom, name, CHOICES);
    }
    const given = name === "checked" ? Boolean(value) : String(value);
    const before = fields.get(dom);
    // The view must not rewrite a number that is being typed: "1.2" may be the start of "1.200".
    const isEcho = dom === typedIn ? isTyping : before?.isEcho && given === before.given;
    if (isEcho && isNumberText(dom)) {
      return void fields.set(dom, { name, given, unedited: dom.value, isEcho });
    }
    fields.set(dom, { name, given, unedited: before ? before.unedited : dom[name] });
    if (dom !== composing) fill(dom, force || (dom === typedIn && given !== before?.given));
  }

  const watchRows = keepRowsInPlace(root);
  root.addEventListener("compositionstart", ({ target }) => (composing = target));
  root.addEventListener("compositionend", () => (composing = undefined));
  root.addEventListener("beforeinput", keepTypedNumber);
  for (const kind of ["input", "click", "keydown"]) root.addEventListener(kind, clearErrors, true);
  root.addEventListener("invalid", rewordError, true);

  function rewordError(event) {
    const field = event.target;
    if (field.validity.customError) return;
    const reword = (text) => blame(field, text);
    onEvent(0, "invalid", JSON.stringify(describeInvalid(field)), event, { reword });
  }

  function handle(node, kind, how, event) {
    if (afterDrawing) return; // "blur" or "change" of a field that is being removed or moved
    const { target, currentTarget } = event;
    let value = null;
    let form;
    let delivered = []; // the fields whose edits the app gets now
    if (kind === "key") {
      value = [modifiersOf(event) + event.key, event.key].find((key) => how.includes(key));
      // Safari sends the key that ends an input method after its end, with this code.
      if (!value || event.isComposing || event.keyCode === 229) return;
      event.preventDefault();
    } else if (kind === "submit") {
      event.preventDefault();
      if (reading.has(target)) return;
      value = fieldsOf(currentTarget, event.submitter);
      form = feedback(event);
    } else if (kind === "change" || kind === "input") {
      value = fieldValue(target);
      form = feedback(event);
      const all = target.type === "radio" ? root.querySelectorAll("input") : [];
      const group = [...all].filter((element) => element.name === target.name);
      if (kind === "change") delivered = [target, ...group];
    }
    [typedIn, isTyping] = [target, kind === "input"];
    const failed = onEvent(node.id, kind, JSON.stringify(value), event, form);
    typedIn = undefined;
    // What the user has typed stays, but a rejected choice must not look saved.
    if (!failed) form?.reset();
    else if (!isBox(target) && !target.matches("select")) return;
    for (const field of delivered) fill(field, true);
  }

  render(null, root); // forgets an earlier page
  ownNodes.delete(root);
  root.replaceChildren(); // Preact would adopt the nodes of last_view.js
  return function show(json) {
    const [freed, nodes] = JSON.parse(json);
    for (const id of freed) known.delete(id);
    const active = /** @type {HTMLElement} */ (document.activeElement);
    const usesKeys = root.contains(active) && active.matches(":focus-visible");
    const around = usesKeys ? surroundings(active, root) : [];
    const restoreRows = watchRows({ isOwn: Boolean(typedIn) || address !== location.hash });
    address = location.hash;
    const then = [];
    afterDrawing = then;
    try {
      const view = resolve(nodes);
      if (hasText(view) || ownNodes.has(root)) undoTranslation(root);
      render(child(view), root);
      // Without `moveBefore`, a node that moves loses the focus.
      if (active !== document.activeElement) active?.focus({ preventScroll: true });
    } finally {
      afterDrawing = undefined;
      noteOwnNodes();
    }
    restoreRows?.(); // first, because moving the focus may scroll on purpose
    for (const step of then) step();
    if (!active?.isConnected) focusFirst(around);
  };
}
