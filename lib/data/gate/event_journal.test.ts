import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MIB } from "../../base/mod.ts";
import type { OutgoingEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { DelayedJournal, type DelayedPorts } from "./delayed_journal.ts";
import { EventJournal, type JournalPorts } from "./event_journal.ts";

const ACCEPTED: PublishOutcome = { handlers: ["shop.on"], error: null };
const FULL: PublishOutcome = { handlers: [], error: { code: "RESOURCE_EXHAUSTED", message: "full", retryable: true } };

const folder = mkdtempSync(join(tmpdir(), "cell-journal-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** A worker on a node whose agent has no events. */
class Owner {
  waiting: string[] = [];
  capacity = Infinity;
  hasCopies = true;
  readonly journal: EventJournal;

  constructor(file: string, ports: Partial<JournalPorts> = {}) {
    this.journal = new EventJournal(join(folder, file), {
      durable: () => this.hasCopies ? Promise.resolve() : Promise.reject(new Error("no copies")),
      publishEvents: (events) =>
        Promise.resolve(events.map(({ id }) => {
          if (this.waiting.length >= this.capacity) return FULL;
          this.waiting.push(id);
          return ACCEPTED;
        })),
      queuedHandlers: () => Promise.reject(new Error("no such method")),
      waitingEvents: () => Promise.resolve(this.waiting),
      unlessLate: (request) => request(),
      log: () => {},
      ...ports,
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

/** A worker whose agent queues every event but "refused". The agent's first write ends with `firstWrite`. */
function withSlowDisk(file: string, firstWrite: Promise<PublishOutcome[]>): { owner: Owner; sent: string[] } {
  const sent: string[] = [];
  const owner = new Owner(file, {
    publishEvents: (events) => sent.push(events[0]!.id) === 1 ? firstWrite : Promise.resolve([ACCEPTED]),
    queuedHandlers: (ids) => Promise.resolve(ids.map((id) => id === "refused" ? [] : ACCEPTED.handlers)),
  });
  return { owner, sent };
}

test("a publisher does not wait for the agent's disk, and its event survives a power cut meanwhile", async () => {
  const { owner } = withSlowDisk("cut", new Promise(() => {}));
  expect(await owner.publish("queued")).toEqual([ACCEPTED]);
  await owner.journal.sweep();
  const next = new Owner("cut");
  await next.publish("new");
  expect(next.waiting).toEqual(["queued", "new"]);
});

test.each([
  ["succeeds", ACCEPTED, ["first", "second"]],
  ["fails", FULL, ["first", "first", "second"]],
])("no event passes a queued one whose write %s", async (name, outcome, expected) => {
  const write = Promise.withResolvers<PublishOutcome[]>();
  const { owner, sent } = withSlowDisk(name, write.promise);
  await owner.publish("first");
  const second = owner.publish("second");
  setImmediate(() => write.resolve([outcome]));
  await second;
  expect(sent).toEqual(expected);
});

test("later publishers get the refusal of a queued event, and a stopping worker sends it again", async () => {
  const write = Promise.withResolvers<PublishOutcome[]>();
  const stored = [] as string[];
  let isFull = true;
  const owner = new Owner("full", {
    publishEvents: (events) => {
      if (isFull) return write.promise;
      stored.push(...events.map(({ id }) => id));
      return Promise.resolve([ACCEPTED]);
    },
    queuedHandlers: () => Promise.resolve([ACCEPTED.handlers]),
  });
  await owner.publish("queued");
  write.resolve([FULL]);
  await expect(owner.publish("later")).rejects.toMatchObject(FULL.error!);
  isFull = false;
  await owner.journal.flush();
  expect(stored).toEqual(["queued"]);
});

test("a publisher learns of a refusal among queued events", async () => {
  const { owner } = withSlowDisk("mixed", new Promise((resolve) => setImmediate(() => resolve([ACCEPTED, FULL]))));
  expect(await owner.publish("queued", "refused")).toEqual([ACCEPTED, FULL]);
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
  const ports: JournalPorts & DelayedPorts = {
    durable: () => Promise.resolve(),
    unlessLate: async (request) => {
      if (agent === "well") return await request();
      if (agent === "freezing") void request();
      agent = "frozen";
      return "late";
    },
    publishEvents: send,
    queuedHandlers: () => thawed.promise.then(() => []),
    delayEvents: send,
    waitingEvents: () => Promise.resolve(received),
    droppedEvents: () => Promise.resolve([]),
    log: () => {},
  };
  const journal = new Journal(join(folder, name), ports);
  const publish = async (id: string, bytes = 1): Promise<string | undefined> =>
    (await journal.publish([{ event: "placed", id, payload: new Uint8Array(bytes), key: null, dueAtMs: 0 }]))[0]!.error
      ?.code;

  expect([await publish("event-01"), await publish("too-large", MIB + 1), await publish("event-02")])
    .toEqual([undefined, "INVALID_ARGUMENT", undefined]);
  agent = "well";
  thawed.resolve();
  await publish("event-03");
  expect(received).toEqual(["event-01", "event-02", "event-03"]);

  // A worker that stops waits even for a late agent.
  agent = "frozen";
  await publish("event-04");
  await journal.flush();
  expect(received.at(-1)).toBe("event-04");

  // If it is killed during that wait, the next worker with this folder sends the rest.
  const next = new Journal(join(folder, name), { ...ports });
  ports.publishEvents = ports.delayEvents = () => new Promise(() => {});
  await publish("event-05");
  void journal.flush();
  next.resume();
  await next.flush();
  expect(received.at(-1)).toBe("event-05");
});
