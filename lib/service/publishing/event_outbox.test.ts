import { expect, test } from "bun:test";
import type { PublishOutcome } from "../agent_api/mod.ts";
import { CellError, MIB } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { BATCH_EVENTS_MAX, EventOutbox, UNSENT_EVENTS_MAX } from "./event_outbox.ts";

const STORED: PublishOutcome = { handlers: ["a.b"], error: null };
const eventOf = (id: string, bytes = 0) => ({ event: "found", id, payload: new Uint8Array(bytes) });

test("events wait behind the call in flight, then leave together, and each has its own outcome", async () => {
  const sent = Promise.withResolvers<void>();
  const answered = Promise.withResolvers<void>();
  const batches: string[][] = [];
  const error = { code: "RESOURCE_EXHAUSTED", message: "full", retryable: true };
  const outbox = new EventOutbox(async (events) => {
    batches.push(events.map(({ id }) => id));
    sent.resolve();
    await answered.promise;
    return events.map(({ id }) => id === "2" ? { handlers: [], error } : STORED);
  });
  void outbox.add(eventOf("1"));
  await sent.promise;
  const refused = rejection(outbox.add(eventOf("2")));
  const last = outbox.add(eventOf("3"));
  await new Promise(setImmediate);
  expect(batches).toEqual([["1"]]);
  answered.resolve();
  expect(await refused).toMatchObject(error);
  expect(await last).toEqual({ id: "3", handlers: ["a.b"] });
  expect(batches).toEqual([["1"], ["2", "3"]]);
});

test("batches and the outbox are bounded, and a huge event travels alone", async () => {
  const sizes: number[] = [];
  const outbox = new EventOutbox((events) => (sizes.push(events.length), Promise.resolve(events.map(() => STORED))));
  const small = eventOf("small");
  const all = [small, eventOf("huge", 5 * MIB), ...Array(UNSENT_EVENTS_MAX - 2).fill(small)].map((one) =>
    outbox.add(one)
  );
  expect(await rejection(outbox.add(small))).toMatchObject({ code: "RESOURCE_EXHAUSTED", retryable: true });
  await all.at(-1);
  expect(sizes.slice(0, 3)).toEqual([1, 1, BATCH_EVENTS_MAX]);
});

test("without an agent all waiting events fail at once, and later ones are sent again", async () => {
  let calls = 0;
  const outbox = new EventOutbox(() =>
    ++calls === 1 ? Promise.reject(new CellError("UNAVAILABLE", "away")) : Promise.resolve([STORED])
  );
  const errors = await Promise.all(["1", "2"].map((id) => rejection(outbox.add(eventOf(id, 3 * MIB)))));
  expect(errors.map(({ code }) => code)).toEqual(["UNAVAILABLE", "UNAVAILABLE"]);
  expect((await outbox.add(eventOf("3"))).id).toBe("3");
});
