import { Avatar, Group, Stack, Text, Title } from "@mantine/core";
import { useSyncExternalStore } from "react";
import { money } from "./money";
import type { Room } from "./room";

function describe(cents: number) {
  if (cents === 0) return "is settled up";
  return cents > 0 ? `gets back ${money(cents)}` : `owes ${money(-cents)}`;
}

export default function Balances({ room }: { room: Room }) {
  const { query, nameOf } = useSyncExternalStore(room.subscribe, room.get);
  const balances = query.balances();
  return (
    <Stack>
      <Title order={2} size="h4">
        {money(query.total())}, split equally
      </Title>
      <Stack role="list">
        {Object.entries(balances).map(([person, cents]) => (
          <Group key={person} role="listitem" gap="sm" wrap="nowrap">
            <Avatar name={nameOf(person)} color="blue" aria-hidden />
            <Text fw={500} flex={1} truncate>
              {nameOf(person)}
            </Text>
            <Text fw={600} c={cents < 0 ? "var(--mantine-color-error)" : undefined}>
              {describe(cents)}
            </Text>
          </Group>
        ))}
      </Stack>
    </Stack>
  );
}
