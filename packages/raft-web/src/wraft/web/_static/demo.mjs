// The demo's front page: says what the three windows are doing, and ticks off each suggestion once
// their reports confirm it.
import { hasThreeHosts, offerThreeWindows, siteOrigins } from "./hosts.mjs";
import { checkLogin, fetchSettings } from "./login.mjs";
import { answers, setText, Windows } from "./windows.mjs";

const byId = (id) => document.getElementById(id);
const isLocal = /(^|\.)localhost$/.test(location.hostname);
const isBench = new URLSearchParams(location.search).has("bench") && Boolean(byId("run-bench"));

const SEAT = "Last seat: free"; // hosts/parent_page.py recognizes a booking by it.
// In milliseconds. A relay often connects before WebRTC does, which is not worth a mention.
const RELAY_DELAY = 3000;

const addsSeat = ({ text }) => text === `add “${SEAT}”`;
const addsItem = (entry) => entry.command === "add" && !addsSeat(entry);

// Derives the state of the cluster from its members' reports.
function survey(windows) {
  const running = windows.filter(({ report }) => report);
  const present = running.filter(({ report, isCutOff }) => report.peers > 0 && !isCutOff);
  const term = Math.max(0, ...present.map(({ report }) => report.term));
  const agreeing = present.filter(({ report }) => report.term === term && report.hasLeader);
  const leader =
    agreeing.length >= 2 ? agreeing.find(({ report }) => report.role === "leader") : undefined;
  const lastIndexOf = (some) =>
    Math.max(0, ...some.map(({ report }) => report.log.at(-1)?.index ?? 0));
  return {
    running,
    present,
    leader,
    term,
    absent: windows.filter(({ frame, isCutOff }) => !frame || isCutOff),
    closed: windows.filter(({ frame }) => !frame),
    isFormed: running.some(({ report }) => report.voters === windows.length),
    lastIndex: lastIndexOf(running),
    lastIndexWithServer: lastIndexOf(
      running.filter(({ report }) => report.introducer === "joined"),
    ),
    lastCommand: leader?.report.log.findLast((entry) => entry.command && entry.isCommitted),
    lastAdded: leader?.report.log.findLast((entry) => addsItem(entry) && entry.isCommitted),
    usesRelay: present.some(({ report }) => report.isRelayed),
    isServerDown: running.length > 0 && running.every(({ report }) => report.introducer === "lost"),
  };
}

function summarize(cluster, windows, isBlocked) {
  const { running, present, absent, leader, term, isFormed, isServerDown } = cluster;
  const failed = windows.filter(({ error }) => error).map(({ name }) => name);
  let failure = failed.length
    ? ` See the error in ${new Intl.ListFormat("en").format(failed)}.`
    : "";
  if (failure && isServerDown && isLocal) {
    failure = " To reconnect a window, run “make demo” again.";
  }
  if (leader && isFormed) {
    const relay = isBlocked ? " WebRTC is blocked here, so the server relays." : "";
    const result = running.find(({ report }) => report.headline)?.report.headline;
    if (result && !failure) return `${result}${relay}`;
    const who =
      present.length === 3
        ? "All three windows are connected."
        : "Two of three windows are a majority.";
    return `${leader.name} leads in term ${term}. ${who}${relay}${isServerDown ? " The server is down." : ""}${failure}`;
  }
  if (isBlocked && isServerDown) {
    return "WebRTC is blocked here, so the windows need the server. Start it again.";
  }
  if (failure) return `The cluster is not complete.${failure}`;
  if (!running.length && absent.length === 3) {
    return "All windows are closed. Reopen two to continue.";
  }
  if (absent.length >= 2 && isFormed) {
    return "No majority: changes wait until two windows are connected.";
  }
  if (!running.length) return "Starting Python in each window…";
  if (!isFormed && absent.length) {
    return "The cluster needs all three windows to form. Bring them back.";
  }
  return isFormed && present.length >= 2
    ? "The windows are electing a leader…"
    : "The windows are connecting…";
}

// Returns a check for each suggestion, by its id. A check is called with each survey, and returns
// what has happened once it has. Visitors may follow the suggestions in any order, and only the
// action that a suggestion names confirms it.
function newChecks() {
  let firstIndex, previous, waiting;
  let indexAtStop = 0;
  // Another host may still serve an earlier version of the site, whose reports lack these lists.
  const isAdding = ({ report }) => report.pendingCommands?.includes("add");
  const hasAdded = (adder) =>
    adder?.report && !isAdding(adder) && !adder.report.failedCommands?.includes("add");
  return {
    add({ leader, lastIndex, lastAdded }) {
      if (leader) firstIndex ??= lastIndex;
      return (
        lastAdded?.index > firstIndex &&
        !lastAdded.isRefused &&
        `A majority stored it as entry ${lastAdded.index}, so it is committed.`
      );
    },
    refuse({ running }) {
      const slower = running.find(({ report }) => report.hasLostSeat);
      return (
        slower && `${slower.name} came second in the log, so every window refused its command.`
      );
    },
    elect({ leader, term, closed, isFormed }) {
      if (!leader || !isFormed) return false;
      if (closed.includes(previous)) {
        return `${previous.name} was closed, so ${leader.name} was elected for term ${term}.`;
      }
      previous = leader;
      return false;
    },
    wait({ running, closed, isFormed }) {
      if (!isFormed || closed.length < 2) return false;
      waiting = running.find(isAdding);
      return waiting && `${waiting.name} had no majority, so your item had to wait.`;
    },
    reopen({ leader }) {
      return leader && hasAdded(waiting) && "The majority came back, and committed your item.";
    },
    // Windows lose the server immediately, but report it as down only after a failed retry.
    serverless({ isServerDown, lastIndexWithServer, lastAdded }) {
      indexAtStop = Math.max(indexAtStop, lastIndexWithServer);
      return (
        isServerDown &&
        indexAtStop > 0 &&
        lastAdded?.index > indexAtStop &&
        `Entry ${lastAdded.index} was committed without any server.`
      );
    },
  };
}

function showPython(isShown) {
  byId("python").hidden = !isShown;
  byId("show-python").ariaExpanded = String(isShown);
  setText(byId("show-python"), `${isShown ? "Hide" : "Show"} the Python`);
}

function showCommand({ command = "add", index = 0, isRefused = false } = {}) {
  for (const code of document.querySelectorAll("[data-command]")) {
    code.hidden = code.dataset.command !== command;
  }
  const caption = index ? `Entry ${index} ran this command` : "Adding an item runs this command";
  const outcome = isRefused ? ", and it raised Refused" : "";
  setText(byId("python-caption"), `· ${caption} in each window${outcome}:`);
}

// Adds an item. Once two windows have it, both try to change it from the title that they have seen.
function race(windows) {
  const id = `seat-${Date.now()}`;
  const rivals = survey(windows.all).present.slice(0, 2);
  const propose = (rival, command, given) =>
    rival.send({
      kind: "proposal",
      json: JSON.stringify({ command, arguments: { id, ...given } }),
    });
  const start = survey(windows.all).lastIndex;
  const hasItem = ({ report }) =>
    report?.log.some((entry) => entry.index > start && addsSeat(entry) && entry.isCommitted);
  windows.addEventListener("change", function take() {
    if (rivals.every(({ report }) => report) && !rivals.every(hasItem)) return;
    windows.removeEventListener("change", take);
    for (const rival of rivals)
      propose(rival, "retitle", { title: `Last seat: ${rival.name}`, old: SEAT });
  });
  propose(rivals[0], "add", { title: SEAT });
  rivals[1].panel.scrollIntoView({ block: "nearest" }); // It may be below the visible area.
}

function run(origins) {
  const app = isBench ? "demo-bench" : "demo-todo";
  const windows = new Windows(byId("windows"), origins, app);
  const steps = [...document.querySelectorAll("#suggestions li")];
  let checks, results, relayTimer;
  let isBlocked = false;

  function watchRelay({ usesRelay, present }) {
    if (usesRelay) {
      relayTimer ??= setTimeout(() => {
        isBlocked = true;
        windows.update();
      }, RELAY_DELAY);
    } else {
      clearTimeout(relayTimer);
      relayTimer = undefined;
      if (present.length >= 2) isBlocked = false;
    }
    const path = isBlocked
      ? "to the others through the server, which cannot read the messages"
      : "directly to the others over WebRTC";
    setText(byId("path"), path);
    byId("serverless")?.toggleAttribute("hidden", isBlocked);
  }

  windows.addEventListener("change", () => {
    if (byId("windows").hidden) return;
    const cluster = survey(windows.all);
    watchRelay(cluster);
    if (cluster.isServerDown) checkLogin();
    setText(byId("summary"), summarize(cluster, windows.all, isBlocked));
    if (isBench) return;
    if (cluster.lastCommand) showCommand(cluster.lastCommand);
    byId("race").toggleAttribute("disabled", !(cluster.leader && cluster.isFormed));
    for (const { id } of steps) results[id] ||= checks[id](cluster);
    const next = steps.find(({ id, hidden }) => !results[id] && !hidden);
    for (const step of steps) {
      setText(step.querySelector("output"), results[step.id] || "");
      step.classList.toggle("done", Boolean(results[step.id]));
      step.ariaCurrent = step === next ? "step" : null;
    }
  });

  // Two tabs would compete for the same three members, so the newer one takes all of them.
  const tabs = new BroadcastChannel(app);
  tabs.onmessage = () => {
    for (const appWindow of windows.all) appWindow.close();
    byId("windows").hidden = byId("start-over").hidden = true;
    refuse("The demo now runs in another tab. Reload this page to continue here.");
  };
  tabs.postMessage("opened");

  const start = (isNew) => {
    [checks, results] = [newChecks(), {}];
    showCommand();
    windows.start({ isNew, route: isBench ? "/run" : "/" });
  };
  byId("start-over").onclick = () => start(true);
  byId("start-over").hidden = false;
  byId("race")?.addEventListener("click", () => race(windows));
  start(isBench);
}

function refuse(...explanation) {
  byId("suggestions")?.remove();
  byId("summary").replaceChildren(...explanation);
}

// Says why there are no windows, and what works instead.
function offerAlternatives(reason) {
  refuse(`${reason} You can still try these:`);
  byId("share").hidden = document.querySelector("nav").hidden = !isSecureContext; // Apps need one.
  byId("alternatives").hidden = false;
}

// The last suggestion stops the server. After that, sw.js answers from this cache.
async function cacheLinkedPages(hasVisualization) {
  const urls = ["licences.txt"];
  if (hasVisualization) {
    const folder = new URL("visualization/", location.href);
    const html = await (await fetch(folder)).text();
    const page = new DOMParser().parseFromString(html, "text/html");
    const files = [...page.querySelectorAll("link[href]:not([rel=icon]), script[src]")];
    const paths = [
      "",
      ...files.map((file) => file.getAttribute("href") ?? file.getAttribute("src")),
    ];
    urls.push(...paths.map((path) => new URL(path, folder).href));
  }
  const name = new URL("linked/", location.href).href;
  await caches.delete(name);
  await (await caches.open(name)).addAll(urls);
}

await fetchSettings().catch(() => {}); // It offers the login, which a frame could not show.
const origins = await siteOrigins().catch(() => undefined);
const canRun = hasThreeHosts(origins);
const conditions = { local: isLocal, bench: isBench, todo: !isBench, windows: canRun };
for (const element of document.querySelectorAll("[data-if]")) {
  if (conditions[element.dataset.if]) element.hidden = false;
  else element.remove();
}

showCommand();
if (!isBench) {
  showPython(!canRun || matchMedia("(min-width: 50rem) and (min-height: 54rem)").matches);
  byId("show-python").onclick = () => {
    showPython(byId("python").hidden);
    byId("python").scrollIntoView({ block: "nearest" });
  };
}

if (canRun) {
  offerThreeWindows();
  run(origins);
} else if (!origins) {
  refuse(
    "The windows cannot start, because site.json did not load. Check that the server is running and that the file is valid JSON in UTF-8, then reload.",
  );
} else if (origins.length < 3) {
  offerAlternatives(
    `Three windows need three host names, but this site has ${origins.length || "none listed"}.`,
  );
} else if (await answers(`${origins[0]}/healthz`)) {
  // Our server lets no other origin load its files, but any answer to this path will do.
  const href = origins[0] + location.pathname + location.search;
  refuse(
    "The windows run at ",
    Object.assign(document.createElement("a"), { href, textContent: href }),
  );
} else {
  offerAlternatives(`Three windows need three host names, but only ${location.host} answers.`);
}
if (!canRun) byId("run-bench")?.remove();

// The visualization and the documentation are built separately, so a site may lack them.
const exists = async (path) => Boolean((await fetch(path).catch(() => undefined))?.ok);
const hasVisualization = await exists("visualization/");
byId("visualization").hidden = byId("watch").hidden = !hasVisualization;
if (await exists("docs/searchindex.js")) {
  Object.assign(byId("documentation"), { href: "docs/", target: "_blank" });
  byId("no-documentation").remove();
} else {
  byId("documentation").hidden = !isLocal;
}
if (canRun && isLocal) await cacheLinkedPages(hasVisualization).catch(console.warn);
