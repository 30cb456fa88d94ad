// Runs windows.html: shows the app in three windows, and reloads them when its sources change.
import { siteOrigins } from "./hosts.mjs";
import { Windows } from "./windows.mjs";

const container = document.getElementById("windows");
const windows = new Windows(container, await siteOrigins(), container.dataset.app);

for (const appWindow of windows.all) {
  const link = Object.assign(document.createElement("a"), {
    target: "_blank",
    textContent: "Alone",
  });
  appWindow.part(".controls").append(link);
  windows.addEventListener("change", () => {
    if (windows.key) link.href = `${appWindow.url}#${windows.key}`;
  });
}

function startOver() {
  outdated.clear(); // all get the new code now, and must not reload again while they are in use
  reloadNext();
  // A window that is closed or reloading would miss a message, and return with the old data.
  windows.start({ query: "?start-over" });
}

// Reload one at a time, so that a majority stays connected. The window in use goes first.
const outdated = new Set();
let reloading;
let timeout;

function reloadNext() {
  reloading =
    [...outdated].find(({ frame }) => frame === document.activeElement) ?? [...outdated][0];
  clearTimeout(timeout);
  if (!reloading) return;
  outdated.delete(reloading);
  reloading.send({ kind: "reload" });
  timeout = setTimeout(reloadNext, 10_000);
}

document.querySelector("#start-over").onclick = startOver;
windows.addEventListener("window-message", (event) => {
  const { sender, message } = /** @type {CustomEvent} */ (event).detail;
  if (message.kind === "start-over") {
    startOver();
  } else if (message.kind === "outdated" && sender === reloading) {
    sender.send({ kind: "reload" }); // now, rather than when somebody has begun to use it
  } else if (message.kind === "outdated") {
    outdated.add(sender);
    if (!reloading) setTimeout(() => reloading || reloadNext(), 50); // the others will say so, too
  } else if (message.kind === "screen" && message.screen !== "loading" && sender === reloading) {
    reloadNext();
  }
});
windows.start();
