import { expect, test } from "bun:test";
import type { Answer } from "../kv/mod.ts";
import { ForwardedCommandDeduplicator } from "./forwarded_command_deduplicator.ts";
import { tagCommand } from "./command_origin_tag.ts";

const DONE: Answer = { kind: "done" };
const ORIGIN = 7;
const commandOf = (number: number) => tagCommand({ origin: ORIGIN, number }, new Uint8Array(1));

/** The commands of one member, and those of them that were proposed. */
function submitting() {
  const forwarded = new ForwardedCommandDeduplicator();
  const proposed: Uint8Array[] = [];
  const propose = (data: Uint8Array) => {
    proposed.push(data);
    return "taken" as const;
  };
  const take = (term: number, first_open: number, ...numbers: number[]) =>
    forwarded.take({ term, first_open, commands: numbers.map(commandOf) }, propose);
  return { forwarded, proposed, take };
}

test("a command that is sent twice is proposed once, and both copies have its answer", async () => {
  const { forwarded, proposed, take } = submitting();
  const copies = [...take(1, 1, 1), ...take(1, 1, 1)];
  forwarded.settle(ORIGIN, 1, DONE);
  expect(await Promise.all(copies)).toEqual([DONE, DONE]);
  expect(proposed).toHaveLength(1);
});

test("a copy that comes after its sender has the answer is not proposed", async () => {
  const { proposed, take } = submitting();
  void take(1, 2, 2);
  expect(await Promise.all(take(1, 1, 1))).toEqual([undefined]);
  expect(proposed).toHaveLength(1);
});

test("a call ends when its sender does not wait any more", async () => {
  const { take } = submitting();
  const answers = take(1, 1, 1);
  void take(1, 2, 2);
  expect(await Promise.all(answers)).toEqual([undefined]);
});
