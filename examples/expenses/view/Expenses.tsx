import {
  Avatar,
  Box,
  Button,
  CloseButton,
  Group,
  Paper,
  Stack,
  Text,
  TextInput,
  Title,
} from "@mantine/core";
import { type SubmitEvent, useState, useSyncExternalStore } from "react";
import { money } from "./money";
import type { Room } from "./room";

export function Expenses({ room }: { room: Room }) {
  const { state, query, me, nameOf, canWrite } = useSyncExternalStore(room.subscribe, room.get);
  const newestFirst = Object.entries(state.expenses).reverse();
  return (
    <Stack>
      {canWrite && <AddForm room={room} />}
      <Title order={2} size="h4" mt="xs">
        {money(query.total())} in total
      </Title>
      {newestFirst.length === 0 && (
        <Text c="dimmed">Add what you have paid, then invite the others.</Text>
      )}
      <Stack role="list">
        {newestFirst.map(([id, { title, cents, payer }]) => (
          <Group key={id} role="listitem" gap="sm" wrap="nowrap">
            <Avatar name={nameOf(payer)} color="blue" aria-hidden />
            <Box flex={1} miw={0}>
              <Text fw={500} truncate>
                {title}
              </Text>
              <Text size="sm" c="dimmed" truncate>
                Paid by {nameOf(payer)}
              </Text>
            </Box>
            <Text fw={600}>{money(cents)}</Text>
            <Box w={34}>
              {query.can_delete({ id, person: me.id }) && (
                <CloseButton
                  size="lg"
                  aria-label={`Delete ${title}`}
                  onClick={() => room.do.delete({ id })}
                />
              )}
            </Box>
          </Group>
        ))}
      </Stack>
    </Stack>
  );
}

const EMPTY = { title: "", amount: "" };

function AddForm({ room }: { room: Room }) {
  const [draft, setDraft] = useState(EMPTY);
  const [errors, setErrors] = useState(EMPTY);

  async function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    // Clear the form first: offline, the result arrives much later.
    setDraft(EMPTY);
    setErrors(EMPTY);
    try {
      await room.do.add(draft);
    } catch (error) {
      // By now the form may be gone, or hold the next expense. WRaft shows what we rethrow.
      const isFree = form.isConnected && [...new FormData(form).values()].every((text) => !text);
      if (!isFree) throw error;
      setDraft(draft);
      if (!room.isRefusal(error) || error.type !== "InvalidField") throw error;
      setErrors({ ...EMPTY, [error.details.field]: error.message });
    }
  }

  const field = (name: keyof typeof EMPTY): TextInput.Props => ({
    name,
    size: "md",
    value: draft[name],
    error: errors[name],
    onChange: ({ target: { value } }) => setDraft((old) => ({ ...old, [name]: value })),
  });

  return (
    <Paper component="form" autoComplete="off" withBorder p="md" onSubmit={submit}>
      <Group align="start" gap="sm">
        <TextInput label="What for" placeholder="Groceries" flex={3} {...field("title")} />
        <TextInput
          label="Amount"
          placeholder="0.00"
          inputMode="decimal"
          leftSection="€"
          flex={2}
          {...field("amount")}
        />
      </Group>
      <Button type="submit" size="md" mt="md" fullWidth>
        Add expense
      </Button>
    </Paper>
  );
}
