import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MIB } from "../../base/mod.ts";
import type { OutgoingEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { DelayedJournal } from "./delayed_journal.ts";
import { EventJournal } from "./event_journal.ts";

const folder = mkdtempSync(join(tmpdir(), "cell-journal-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** A worker on a node whose agent has no events. */
class Owner {
  waiting: string[] = [];
  capacity = Infinity;
  hasCopies = true;
  readonly journal: EventJournal;

  constructor(file: string) {
    const full = { handlers: [], error: { code: "RESOURCE_EXHAUSTED", message: "full", retryable: true } };
    this.journal = new EventJournal(join(folder, file), {
      durable: () => this.hasCopies ? Promise.resolve() : Promise.reject(new Error("no copies")),
      publishEvents: (events) =>
        Promise.resolve(events.map(({ id }) => {
          if (this.waiting.length >= this.capacity) return full;
          this.waiting.push(id);
          return { handlers: ["shop.on"], error: null };
        })),
      waitingEvents: () => Promise.resolve(this.waiting),
      unlessLate: (request) => request(),
      log: () => {},
    });
    this.journal.resume();
  }

  publish(...ids: string[]): Promise<unknown> {
    return this.journal.publish(ids.map((id) => ({ event: "placed", id, payload: Uint8Array.of(1) })));
  }
}

test("the next owner publishes the waiting events first, without the handled, refused and failed ones", async () => {
  const first = new Owner("a");
  first.capacity = 3;
  await first.publish("handled", "z", "y", "refused");
  first.waiting.shift();
  await first.journal.sweep();
  first.hasCopies = false;
  await expect(first.publish("failed")).rejects.toThrow("no copies");
  expect(first.waiting).toEqual(["z", "y"]);

  const next = new Owner("a");
  next.capacity = 1;
  await expect(next.publish("early")).rejects.toThrow("full");
  next.capacity = Infinity;
  await next.publish("new");
  expect(next.waiting).toEqual(["z", "y", "new"]);
});

test("nothing is written while events wait", async () => {
  const owner = new Owner("b");
  await owner.publish("one");
  const before = readFileSync(join(folder, "b-wal"));
  await owner.journal.sweep();
  expect(readFileSync(join(folder, "b-wal"))).toEqual(before);
});

test.each(
  [
    ["events", EventJournal],
    ["delayed events", DelayedJournal],
  ] as const,
)("%s are accepted while the agent is late, and reach it once and in order", async (name, Journal) => {
  const thawed = Promise.withResolvers<void>();
  const received: string[] = [];
  let agent: "freezing" | "frozen" | "well" = "freezing";
  const send = async (events: OutgoingEvent[]): Promise<PublishOutcome[]> => {
    await thawed.promise;
    received.push(...events.filter(({ payload }) => payload.length < MIB).map(({ id }) => id));
    return events.map(() => ({ handlers: ["shop.on"], error: null }));
  };
  const journal = new Journal(join(folder, name), {
    durable: () => Promise.resolve(),
    unlessLate: async (request) => {
      if (agent === "well") return await request();
      if (agent === "freezing") void request();
      agent = "frozen";
      return "late";
    },
    publishEvents: send,
    delayEvents: send,
    waitingEvents: () => Promise.resolve(received),
    droppedEvents: () => Promise.resolve([]),
    log: () => {},
  });
  const publish = async (id: string, bytes = 1): Promise<string | undefined> =>
    (await journal.publish([{ event: "placed", id, payload: new Uint8Array(bytes), key: null, dueAtMs: 0 }]))[0]!.error
      ?.code;

  expect([await publish("event-01"), await publish("too-large", MIB + 1), await publish("event-02")])
    .toEqual([undefined, "INVALID_ARGUMENT", undefined]);
  agent = "well";
  thawed.resolve();
  await publish("event-03");
  expect(received).toEqual(["event-01", "event-02", "event-03"]);
});
