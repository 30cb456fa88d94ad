// A minimal shared list. Like the todo app, it connects over WebRTC and stores in IndexedDB.
import { IndexeddbPersistence } from "y-indexeddb";
import { WebrtcProvider } from "y-webrtc";
import { Doc } from "yjs";

const doc = new Doc();
const todos = doc.getArray("todos");
new IndexeddbPersistence("todos", doc);
new WebrtcProvider("todos", doc, {
  signaling: [`ws://${location.hash.slice(1)}`],
  peerOpts: { config: { iceServers: [] } },
});

const row = (textContent) => Object.assign(document.createElement("li"), { textContent });
todos.observe(() => document.querySelector(".todo-list").replaceChildren(...todos.map(row)));

const field = document.querySelector(".new-todo");
field.form.onsubmit = (event) => {
  event.preventDefault();
  todos.push([field.value]);
  field.value = "";
};
