// The page /check: says why this device cannot connect to others. It needs no Python, so it answers
// immediately, even where Python does not start.
import { FIRST_STEPS, SERVER_STEPS, publicAddress } from "./connection_steps.mjs";

const OTHER_ERROR = "See the options of the introducer, and the console of this browser.";

const field = (name) => document.querySelector(`[data-field="${name}"]`);

function make(tag, text, className = "") {
  const element = document.createElement(tag);
  element.textContent = text;
  element.className = className;
  return element;
}

function line(name) {
  const row = document.createElement("li");
  const state = make("span", "…", "state");
  const text = make("div", "");
  text.append(make("strong", name), make("span", ""));
  row.append(state, text);
  field("steps").append(row);
  return (result, message) => {
    row.dataset.result = result;
    state.textContent = { works: "✓", fails: "✗", skipped: "–" }[result];
    text.lastChild.textContent = message;
  };
}

const report = [
  `Connection check of ${location.origin}${location.pathname}`,
  new Date().toISOString(),
  navigator.userAgent,
  "",
];

// Runs the steps, stopping at a failure that would make the remaining ones fail too. Returns the first
// failure, or undefined.
async function go(steps, way) {
  const failures = [];
  for (const [name, step] of steps) {
    const show = line(name);
    if (failures.at(-1)?.stops) {
      show("skipped", "Not checked.");
      continue;
    }
    try {
      const found = await step(way);
      show(found.missing ? "skipped" : "works", found.missing ?? found);
      report.push(`${found.missing ? "none " : "works"}  ${name}: ${found.missing ?? found}`);
    } catch (failure) {
      failures.push(failure);
      show("fails", failure.message);
      report.push(`FAILS  ${name}: ${failure.message}`, `       ${failure.owner ?? OTHER_ERROR}`);
    }
  }
  for (const socket of way.sockets ?? []) socket.close();
  return failures[0];
}

function title(url) {
  const row = document.createElement("li");
  row.append(make("strong", url));
  field("steps").append(row);
  report.push("", url);
}

// Returns the first failure, and how many meeting servers do not work. One working server is
// enough.
async function check() {
  const way = {};
  const failure = await go(FIRST_STEPS, way);
  if (failure) {
    for (const [name] of SERVER_STEPS) line(name)("skipped", "Not checked.");
    return [failure, 0];
  }
  const failures = [];
  for (const url of way.urls) {
    if (way.urls.length > 1) title(publicAddress(url));
    failures.push(await go(SERVER_STEPS, { url, token: way.token }));
  }
  const broken = failures.filter(Boolean);
  return [broken.length < failures.length ? undefined : broken[0], broken.length];
}

function conclude([failure, broken]) {
  field("answer").textContent = failure
    ? failure.message
    : "This device can connect to others. If one is still missing, open this page there, too.";
  const others = broken ? "Some meeting servers do not work, but one that works is enough." : "";
  field("advice").textContent = failure?.visitor ?? others;
  field("report").textContent = report.join("\n");
  document.querySelector('[data-part="report"]').hidden = false;
  document.documentElement.dataset.check = failure ? "fails" : "works";
}

document.addEventListener("click", async ({ target }) => {
  const action = target.closest("[data-action]")?.dataset.action;
  if (action === "again") location.reload();
  if (action === "copy") {
    await navigator.clipboard.writeText(report.join("\n"));
    target.textContent = "Copied";
  }
});

conclude(await check());
