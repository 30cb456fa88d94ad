// What a page needs from the browser. boot.mjs checks it before the download, and so does /check.
const { _ } = window.raftLanguage;

// Returns what is wrong and what the visitor can do, or undefined.
export function unmetRequirement() {
  if (!window.isSecureContext) {
    return [
      _("{host} has no secure connection, which this page needs.", { host: location.host }),
      _("Open this page over https://, or on a host name that ends in .localhost."),
    ];
  }
  if (typeof WebAssembly !== "object") {
    return [
      _("This browser has no WebAssembly, which this page needs."),
      _("Allow it for this site (on Apple devices, in Lockdown Mode), or use another browser."),
    ];
  }
  try {
    window.localStorage.getItem("wraft-web");
    window.sessionStorage.length;
    window.indexedDB.open;
  } catch {
    return [
      _("This browser does not let the page store anything."),
      _("Allow cookies and site data for this page, or leave private browsing, then try again."),
    ];
  }
  const features = {
    "Web Locks": navigator.locks,
    "Promise.withResolvers": Promise.withResolvers,
    "indexedDB.databases": indexedDB.databases,
    "CSS light-dark()": CSS.supports("color", "light-dark(red, red)"),
  };
  const missing = Object.keys(features).find((name) => !features[name]);
  if (!missing) return undefined;
  return [
    _("This browser is too old for this page: it has no {feature}.", { feature: missing }),
    // The versions are also in docs/how_to/host_a_page.md.
    _(
      "Use Safari or iOS 17.5, Chrome or Edge 123, Firefox 126, or a later version. On an iPhone or iPad, update the system.",
    ),
  ];
}
