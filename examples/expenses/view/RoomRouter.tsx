import { type ReactNode, useMemo, useSyncExternalStore } from "react";
import { createPath, type Navigator, Router, type To } from "react-router";
import type { Room } from "./room";

const routeOf = (to: To) => (typeof to === "string" ? to : createPath(to));

export function RoomRouter({ room, children }: { room: Room; children: ReactNode }) {
  const route = useSyncExternalStore(room.subscribe, () => room.get().route);
  const navigator = useMemo<Navigator>(
    () => ({
      createHref: (to) => room.link(routeOf(to)),
      push: (to) => room.navigate(routeOf(to)),
      replace: (to) => room.navigate(routeOf(to), { replace: true }),
      go: (delta) => history.go(delta),
    }),
    [room],
  );
  return (
    <Router location={route} navigator={navigator}>
      {children}
    </Router>
  );
}
