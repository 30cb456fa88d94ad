import "@vitejs/plugin-react/preamble"; // for hot reloading
import { StrictMode } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { App } from "./App";
import type { Room } from "./room";
import "./style.css";

export default function mount(room: Room, element: HTMLElement) {
  const root = createRoot(element);
  const draw = () =>
    root.render(
      <StrictMode>
        <App room={room} />
      </StrictMode>,
    );
  // Synchronously, so that text that was typed while the page was opening finds its field.
  flushSync(draw);
  // React removes the view after an uncaught error, so try again when something has changed.
  room.subscribe(() => element.hasChildNodes() || draw());
}
