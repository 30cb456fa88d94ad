import "@vitejs/plugin-react/preamble"; // for hot reloading
import { StrictMode } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { App } from "./App";
import type { Room } from "./room";
import "./style.css";

export default function mount(room: Room, element: HTMLElement) {
  // Synchronously, so that text that was typed while the page was opening finds its field.
  flushSync(() =>
    createRoot(element).render(
      <StrictMode>
        <App room={room} />
      </StrictMode>,
    ),
  );
}
