// For the front pages: finds the site's hosts, and opens an app in a real window on each of them.

// Returns the origins of the site's hosts. The default port is that of this page.
export async function siteOrigins() {
  const { hosts = [] } = await (await fetch("site.json", { cache: "no-cache" })).json();
  const withPort = (host) => (/:\d+$/.test(host) ? host : `${host}:${location.port}`);
  return [
    ...new Set(hosts.map((host) => new URL(`${location.protocol}//${withPort(host)}`).origin)),
  ];
}

export function hasThreeHosts(origins) {
  return origins?.length >= 3 && origins.includes(location.origin);
}

// Shows the links to `#three-windows`. Browsers allow one new window per click, so a link opens only
// the first, in the left third of the screen. That window offers the other two (ui/invite.py).
export function offerThreeWindows() {
  for (const element of document.querySelectorAll("[data-three-windows]")) element.hidden = false;
  for (const link of document.querySelectorAll("a[href$='#three-windows']")) {
    link.addEventListener("click", (event) => {
      event.preventDefault();
      const size = `width=${Math.floor(screen.availWidth / 3)},height=${screen.availHeight}`;
      open(link.getAttribute("href"), "_blank", `noopener,popup,left=0,top=0,${size}`);
    });
  }
}
