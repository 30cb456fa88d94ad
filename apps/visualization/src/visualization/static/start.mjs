// Starts Python and hands the page over to visualization.page.
import { mount } from "./view.mjs";

const { script, ...config } = JSON.parse(document.querySelector("#python").textContent);

try {
  const { resolve, startPython } = await import(new URL(script, document.baseURI).href);
  const python = await startPython(resolve(config, document.baseURI));
  python.registerJsModule("wraft_view", { mount });
  python.pyimport("visualization.page").Page(document.querySelector("#page"));
} catch (error) {
  console.error(error);
  const button = /** @type {HTMLButtonElement} */ (document.querySelector("#resume"));
  button.textContent = "Reload the page";
  button.disabled = false;
  button.onclick = () => location.reload();
  const message = String(error.message ?? error);
  const lastLine = message.trim().split("\n").pop();
  document.querySelector("#lesson-text").textContent = `Python could not start: ${lastLine}`;
}
