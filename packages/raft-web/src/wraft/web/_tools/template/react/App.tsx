// Renders the list. WRaft adds a frame that invites people and shows where the data is saved.
import { memo, useState, useSyncExternalStore } from "react";
import type { Item, Room, State } from "./room";

export function App({ room }: { room: Room }) {
  const { state, canWrite } = useSyncExternalStore(room.subscribe, room.get);
  return (
    <main>
      <h1>My app</h1>
      <List room={room} items={state.items} />
      {canWrite && <AddForm room={room} />}
    </main>
  );
}

// What has not changed keeps its identity, so `memo` skips it.
const List = memo(function List({ room, items }: { room: Room; items: State["items"] }) {
  const rows = Object.entries(items).map(([id, item]) => (
    <Row key={id} room={room} id={id} item={item} />
  ));
  return <ul>{rows}</ul>;
});

const Row = memo(function Row({ room, id, item }: { room: Room; id: string; item: Item }) {
  return (
    <li>
      {item.text}
      <button type="button" onClick={() => room.do.remove({ id })}>
        Remove
      </button>
    </li>
  );
});

function AddForm({ room }: { room: Room }) {
  const [text, setText] = useState("");
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        // Do not wait for the result: offline, it arrives much later.
        room.do.add({ text }).catch(() => setText((newer) => newer || text));
        setText("");
      }}
    >
      <input
        name="text"
        placeholder="Something new"
        aria-label="Something new"
        value={text}
        onChange={(event) => setText(event.target.value)}
      />
      <button type="submit">Add</button>
    </form>
  );
}
