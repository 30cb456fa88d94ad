// Closes the shell's menu and dialogs on Escape, an outside tap and Back. Python knows which of them
// are open, so this only sends it the events that their own controls would send.

const toggleOfOpenMenu = (foot) => foot.querySelector('.menu[aria-expanded="true"]');
// A question can cover another dialog, and comes first in the page.
const frontDialog = (foot) => foot.querySelector("dialog[open]");
const isAnyOpen = (foot) => Boolean(frontDialog(foot) ?? toggleOfOpenMenu(foot));

function closeFront(foot) {
  const [dialog, toggle] = [frontDialog(foot), toggleOfOpenMenu(foot)];
  if (dialog) return void dialog.dispatchEvent(new Event("cancel"));
  if (foot.querySelector(".panel:focus-within")) toggle?.focus();
  toggle?.click();
}

function isOnBackdrop(event, dialog) {
  if (event.composedPath()[0] !== dialog) return false;
  const { left, right, top, bottom } = dialog.getBoundingClientRect();
  return event.x < left || event.x > right || event.y < top || event.y > bottom;
}

// Returns an AbortController that removes the listeners.
export function closeOnEscapeOrTap(foot) {
  const controller = new AbortController();
  const listen = (kind, listener) =>
    document.addEventListener(kind, listener, { capture: true, signal: controller.signal });
  let beganOnBackdrop = false; // Selecting text can also end there.
  let isTouch = false;
  let hasClosed = false; // The latest click was beside something, and closed it.
  listen("pointerdown", (event) => {
    beganOnBackdrop = isOnBackdrop(event, frontDialog(foot));
    isTouch = event.pointerType === "touch";
  });
  listen("click", (event) => {
    const [target] = event.composedPath();
    hasClosed &&= event.detail > 1;
    if (frontDialog(foot)) {
      // The second half of a double tap must not close the dialog that the first has opened.
      hasClosed = beganOnBackdrop && event.detail === 1;
      if (hasClosed || target.closest(".entries")) closeFront(foot);
    } else if (foot.contains(target)) {
      if (target.closest(".entries") || !target.closest(".menu, .panel")) closeFront(foot);
    } else if (hasClosed || toggleOfOpenMenu(foot)) {
      closeFront(foot);
      hasClosed = true;
      if (!isTouch) return;
      // On a phone, nearly every spot beside the menu would tick or delete something.
      event.preventDefault();
      event.stopPropagation();
    }
  });
  listen("keydown", ({ key }) => {
    if (key === "Escape" && !frontDialog(foot)) closeFront(foot); // The browser closes dialogs.
  });
  return controller;
}

// Opening something adds an entry to the history for Back to leave. Closing it in another way keeps
// that entry, because removing it would race with the page's own navigation. Back then skips it.
export function closeOnBack(foot) {
  const [BELOW, EXTRA] = ["raft-below", "raft-extra"];
  const extraAddress = () => history.state === EXTRA && location.href;
  let extra = extraAddress();
  new MutationObserver(() => {
    if (!isAnyOpen(foot) || history.state === EXTRA) return;
    history.scrollRestoration = "manual"; // Returning to this entry must not move the page.
    history.replaceState(BELOW, "");
    history.pushState(EXTRA, "");
    history.scrollRestoration = "auto";
    extra = extraAddress();
  }).observe(foot, { subtree: true, attributeFilter: ["open", "aria-expanded"] });
  addEventListener("hashchange", () => (extra = extraAddress())); // The app may replace its route.
  addEventListener("popstate", ({ state }) => {
    const left = extra;
    extra = extraAddress();
    if (state !== BELOW || !left) return;
    history.replaceState(BELOW, "", left); // The data may have moved to a new link meanwhile.
    if (isAnyOpen(foot)) closeFront(foot);
    else history.back();
  });
}
