// The page /check: says why this device cannot connect to others. It needs no Python, so it answers
// immediately, even where Python does not start.
import { FIRST_STEPS, publicAddress, SERVER_STEPS } from "./connection_steps.mjs";

const { _ } = window.raftLanguage;
const OTHER_ERROR = "See the options of the introducer, and the console of this browser.";
const NO_SERVER = _("This site has none.");

const field = (name) => document.querySelector(`[data-field="${name}"]`);

function make(tag, text, className = "") {
  const element = document.createElement(tag);
  element.textContent = text;
  element.className = className;
  return element;
}

// Adds a row, and returns a function that shows the result in it.
function line(name, address = "") {
  const row = document.createElement("li");
  const state = make("span", "…", "state");
  const text = make("div", "");
  text.append(make("strong", name));
  if (address) text.append(make("span", address, "address"));
  text.append(make("span", ""));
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

// Runs one check in a row of its own. Returns its failure, if any, and its lines for the report.
async function runCheck(name, { address, run }) {
  const show = line(name, address);
  const label = address ? `${name} ${address}` : name;
  try {
    const message = await run();
    show("works", message);
    return { lines: [`works  ${label}: ${message}`] };
  } catch (failure) {
    show("fails", failure.message);
    const lines = [`FAILS  ${label}: ${failure.message}`, `       ${failure.owner ?? OTHER_ERROR}`];
    return { failure, lines };
  }
}

// Runs the steps, stopping at a failure that would make the remaining ones fail too. Returns the first
// failure, or undefined.
async function go(steps, way) {
  const failures = [];
  for (const [name, checksOf] of steps) {
    if (failures.at(-1)?.stops) {
      line(name)("skipped", _("Not checked."));
      continue;
    }
    const checks = checksOf(way);
    if (!checks.length) {
      line(name)("skipped", NO_SERVER);
      report.push(`none   ${name}: ${NO_SERVER}`);
    }
    const results = await Promise.all(checks.map((check) => runCheck(name, check)));
    for (const { failure, lines } of results) {
      if (failure) failures.push(failure);
      report.push(...lines);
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

// Returns the first failure, and `reach`: the ways of connecting that work.
async function check() {
  const way = { reach: new Set() };
  const first = await go(FIRST_STEPS, way);
  const failures = [];
  if (first?.stops) for (const [name] of SERVER_STEPS) line(name)("skipped", _("Not checked."));
  for (const url of first?.stops ? [] : way.urls) {
    if (way.urls.length > 1) title(publicAddress(url));
    failures.push(await go(SERVER_STEPS, { ...way, url }));
  }
  return { failure: [...failures, first].find(Boolean), reach: way.reach };
}

// Returns the result, the answer and the advice.
function judge({ failure, reach }) {
  if (reach.has("keeper") || (reach.has("local") && reach.size > 1)) {
    const answer =
      reach.has("keeper") || reach.has("turn")
        ? _(
            "This device can connect to others in any network. If one is still missing, open this page there, too.",
          )
        : _(
            "This device can connect to others in most networks. If one is still missing, open this page there, too.",
          );
    return [
      "works",
      answer,
      failure ? _("Some steps fail, but one way that works is enough.") : "",
    ];
  }
  if (!reach.has("local")) return ["fails", failure.message, failure.visitor];
  report.push(
    "",
    "Same network only. Other networks need a keeper (--keep), or a STUN or TURN server.",
  );
  const advice = failure
    ? `${failure.message} ${failure.visitor ?? ""}`
    : _("Put all devices on the same Wi-Fi.");
  return ["local", _("This device can connect to others in the same network only."), advice];
}

function conclude(result, answer, advice) {
  field("answer").textContent = answer;
  field("advice").textContent = advice;
  field("report").textContent = report.join("\n");
  document.querySelector('[data-part="report"]').hidden = false;
  document.documentElement.dataset.check = result;
}

document.addEventListener("click", async (event) => {
  const target = /** @type {Element} */ (event.target);
  const action = target.closest("[data-action]")?.getAttribute("data-action");
  if (action === "again") location.reload();
  if (action === "copy") {
    await navigator.clipboard.writeText(report.join("\n"));
    target.textContent = _("Copied");
  }
});

conclude(...judge(await check()));
