import { ActionIcon, Button, Container, Group, MantineProvider, Text, Title } from "@mantine/core";
import { lazy, Suspense, useEffect, useSyncExternalStore } from "react";
import { Navigate, NavLink, Route, Routes } from "react-router";
import { Expenses } from "./Expenses";
import { RoomRouter } from "./RoomRouter";
import type { Room } from "./room";

const Balances = lazy(() => import("./Balances"));

export function App({ room }: { room: Room }) {
  return (
    <MantineProvider defaultColorScheme="auto">
      <RoomRouter room={room}>
        <Header room={room} />
        <Container component="main" size="xs">
          <Membership room={room} />
          <Suspense>
            <Routes>
              <Route path="/expenses" element={<Expenses room={room} />} />
              <Route path="/balances" element={<Balances room={room} />} />
              <Route path="*" element={<Navigate to="/expenses" replace />} />
            </Routes>
          </Suspense>
        </Container>
        <nav className="tabs">
          <NavLink to="/expenses">Expenses</NavLink>
          <NavLink to="/balances">Balances</NavLink>
        </nav>
      </RoomRouter>
    </MantineProvider>
  );
}

// Everybody who has given a name shares the costs. The others are asked for one.
function Membership({ room }: { room: Room }) {
  const { state, me, canWrite } = useSyncExternalStore(room.subscribe, room.get);
  const isMissing = canWrite && !state.people.includes(me.id);
  useEffect(() => {
    if (isMissing && me.hasName) room.do.join();
  }, [room, isMissing, me.hasName]);
  if (!isMissing || me.hasName || state.people.length === 0) return null;
  return (
    <Group mb="md" wrap="nowrap">
      <Text flex={1}>You do not share the costs yet.</Text>
      <Button size="md" onClick={() => room.askName()}>
        Count me in
      </Button>
    </Group>
  );
}

function Header({ room }: { room: Room }) {
  const { saving, canWrite } = useSyncExternalStore(room.subscribe, room.get);
  return (
    <Container component="header" size="xs" py="lg">
      <Group gap="xs">
        <Title size="h2" flex={1}>
          Our trip
        </Title>
        {canWrite && (
          <>
            <Button variant="default" size="md" onClick={() => room.invite()}>
              Invite
            </Button>
            <ActionIcon
              variant="default"
              size="input-md"
              aria-label="Menu"
              onClick={() => room.openMenu()}
            >
              ☰
            </ActionIcon>
          </>
        )}
      </Group>
      <Text role="status" size="sm" c="dimmed" mt="xs">
        {saving.message}
      </Text>
    </Container>
  );
}
