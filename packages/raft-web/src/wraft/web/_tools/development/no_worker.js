// Replaces the service worker of a built site, which would keep showing that site.
async function leave() {
  for (const name of await caches.keys()) await caches.delete(name);
  await registration.unregister();
  const windows = await clients.matchAll({ type: "window", includeUncontrolled: true });
  for (const window of windows) window.navigate(window.url);
}

addEventListener("install", () => skipWaiting());
addEventListener("activate", (event) => event.waitUntil(leave()));
