// Lets the browser keep the site (sw.js), and tells the user when it has a newer version.
const { version } = document.documentElement.dataset;
const { serviceWorker } = navigator;
const HOUR = 3_600_000; // milliseconds

serviceWorker?.addEventListener("message", ({ data }) => {
  document.querySelector('[data-part="update"]').hidden = data.version === version;
});

export async function keepSite() {
  const scope = new URL("..", location.href).href;
  // While a window holds this lock, the worker keeps the files of its version.
  navigator.locks.request(scope + version, { mode: "shared" }, () => new Promise(() => {}));
  try {
    const registration = await serviceWorker.register(`${scope}sw.js`);
    // A browser that blocks workers may give no registration. Without a network: next time.
    const update = () => registration?.update().catch(() => {});
    addEventListener("online", update);
    setInterval(update, HOUR);
  } catch (error) {
    console.warn("This site opens only with a network.", error);
  }
}
