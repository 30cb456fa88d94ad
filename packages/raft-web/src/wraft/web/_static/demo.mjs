// The demo's front page: says what the three windows are doing, and ticks off each suggestion once
// their reports confirm it.
import { setText, siteOrigins, Windows } from "./windows.mjs";

const byId = (id) => document.getElementById(id);
const isLocal = /(^|\.)localhost$/.test(location.hostname);
const isBench = new URLSearchParams(location.search).has("bench") && Boolean(byId("run-bench"));

// Derives the state of the cluster from its members' reports.
function survey(windows) {
  const running = windows.filter(({ report }) => report);
  const present = running.filter(({ report, isCutOff }) => report.peers > 0 && !isCutOff);
  const term = Math.max(0, ...present.map(({ report }) => report.term));
  const agreeing = present.filter(({ report }) => report.term === term && report.hasLeader);
  const leader =
    agreeing.length >= 2 ? agreeing.find(({ report }) => report.role === "leader") : undefined;
  return {
    running,
    present,
    leader,
    term,
    absent: windows.filter(({ frame, isCutOff }) => !frame || isCutOff),
    isFormed: running.some(({ report }) => report.voters === windows.length),
    pending: running.filter(({ report }) => report.pending > 0),
    lastIndex: Math.max(0, ...running.map(({ report }) => report.log.at(-1)?.index ?? 0)),
    lastCommand:
      leader?.report.log.findLast((entry) => entry.isCommand && entry.isCommitted)?.index ?? 0,
    isServerDown: running.length > 0 && running.every(({ report }) => report.introducer === "lost"),
  };
}

function summarize({ running, present, absent, leader, term, isFormed, isServerDown }, windows) {
  const failed = windows.filter(({ error }) => error).map(({ name }) => name);
  let failure = failed.length
    ? ` See the error in ${new Intl.ListFormat("en").format(failed)}.`
    : "";
  if (failure && isServerDown && isLocal) {
    failure = " To reconnect a window, run “make demo” again.";
  }
  if (leader && isFormed) {
    const who =
      present.length === 3
        ? "All three windows are connected."
        : "Two of three windows are a majority.";
    return `${leader.name} leads in term ${term}. ${who}${isServerDown ? " The server is down." : ""}${failure}`;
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
// what has happened once it has. Visitors may follow the suggestions in any order.
function newChecks() {
  let firstIndex, previous, waiting, indexAtStop;
  return {
    add({ leader, lastIndex, lastCommand }) {
      if (leader) firstIndex ??= lastIndex;
      return (
        lastCommand > firstIndex &&
        `A majority stored it as entry ${lastCommand}, so it is committed.`
      );
    },
    elect({ leader, term, absent, isFormed }) {
      if (!leader || !isFormed) return false;
      if (absent.includes(previous)) {
        return `${previous.name} was ${previous.frame ? "cut off" : "closed"}, so ${leader.name} was elected for term ${term}.`;
      }
      previous = leader;
      return false;
    },
    wait({ absent, pending, isFormed }) {
      if (!isFormed || absent.length < 2 || !pending.length) return false;
      [waiting] = pending;
      return `${waiting.name} had no majority, so your change had to wait.`;
    },
    reopen({ leader }) {
      return (
        leader &&
        waiting?.report?.pending === 0 &&
        "The majority came back, and committed your change."
      );
    },
    serverless({ isServerDown, lastIndex, lastCommand }) {
      indexAtStop = isServerDown ? (indexAtStop ?? lastIndex) : undefined;
      return lastCommand > indexAtStop && `Entry ${lastCommand} was committed without any server.`;
    },
  };
}

function run(origins) {
  const app = isBench ? "demo-bench" : "demo-todo";
  const windows = new Windows(byId("windows"), origins, app);
  const steps = [...document.querySelectorAll("#suggestions li")];
  let checks, results;

  windows.addEventListener("change", () => {
    const cluster = survey(windows.all);
    setText(byId("summary"), summarize(cluster, windows.all));
    for (const { id } of steps) results[id] ||= checks[id](cluster);
    const next = steps.find(({ id }) => !results[id]);
    for (const step of steps) {
      setText(step.querySelector("output"), results[step.id] || "");
      step.classList.toggle("done", Boolean(results[step.id]));
      step.ariaCurrent = step === next ? "step" : null;
    }
  });

  // Two tabs would compete for the same three members, so the newer one takes all of them.
  const tabs = new BroadcastChannel(app);
  tabs.onmessage = () => {
    for (const one of windows.all) one.close();
    windows.update();
    byId("windows").hidden = byId("start-over").hidden = true;
    refuse("The demo now runs in another tab. Reload this page to continue here.");
  };
  tabs.postMessage("opened");

  const start = (isNew) => {
    [checks, results] = [newChecks(), {}];
    windows.start({ isNew, route: isBench ? "/run" : "/" });
  };
  byId("start-over").onclick = () => start(true);
  byId("start-over").hidden = false;
  start(isBench);
}

function refuse(...explanation) {
  byId("suggestions")?.remove();
  byId("summary").replaceChildren(...explanation);
}

const conditions = { local: isLocal, bench: isBench, todo: !isBench };
for (const element of document.querySelectorAll("[data-if]")) {
  if (conditions[element.dataset.if]) element.hidden = false;
  else element.remove();
}

// The visualization is built separately, so a site may lack it.
fetch("visualization/", { method: "HEAD" }).then(
  ({ ok }) => (byId("visualization").hidden = !ok),
  () => {},
);

const origins = await siteOrigins().catch(() => undefined);
if (!window.RTCPeerConnection) {
  refuse(
    "The windows cannot connect, because this browser has no WebRTC. Enable it, or use another browser.",
  );
} else if (!origins) {
  refuse(
    "The windows cannot start, because site.json did not load. Check that the server is running, then reload.",
  );
} else if (origins.length < 3) {
  refuse(
    `Three windows need three host names, but this site has ${origins.length || "none listed"}. The apps above work with one.`,
  );
} else if (!origins.includes(location.origin)) {
  const href = origins[0] + location.pathname + location.search;
  refuse(
    "The windows run at ",
    Object.assign(document.createElement("a"), { href, textContent: href }),
  );
} else {
  run(origins);
}
