import { expect, spyOn, test } from "bun:test";
import { join } from "node:path";
import { CellError, Notifier, SECOND } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import type { EventTransport, PeerCaller } from "../../cluster/mod.ts";
import { CRON_EVENT, type Handling } from "../../schema/mod.ts";
import { EventCore, handlerId, WAITING_EVENTS_MAX } from "../core/mod.ts";
import { QUESTIONS } from "../peers/mod.ts";
import { type DeadRow, PAGE_BYTES_MAX } from "../storage/mod.ts";
import { EventHub } from "./event_hub.ts";
import { StoredEventQueries } from "./stored_event_queries.ts";
import { StoredEventsService } from "./stored_events_service.ts";

const BOOK = handlerId("paid", "ledger", "book");
const HANDLING: Handling = { on: "paid", order: "key", priority: "medium", retries: 0, timeoutMs: 600 * SECOND };

let folder: string;
eachInHome((made) => void (folder = made));

/** A node with the stopped service "ledger". It hands its events to `receiver`. */
class Node {
  hub!: EventHub;
  queries!: StoredEventQueries;
  stored!: StoredEventsService;
  readonly members = new Set<string>();
  untilDrained = (): Promise<boolean> => Promise.resolve(false);
  /** Runs after the receiver has stored a page, before the sender hears of it. */
  afterPage = (): unknown => undefined;

  static async open(
    name: string,
    receiver?: Node,
    handles: Record<string, Handling> = { book: HANDLING },
  ): Promise<Node> {
    const node = new Node();
    const link: Partial<EventTransport> = {
      selfId: name,
      liveMembers: () => [],
      memberIds: () => node.members,
      nameOf: (id) => id,
      async ask(_, question, bytes) {
        const answer = await receiver!.queries.answer(
          { node: name, assertManager() {} } as PeerCaller,
          question,
          bytes,
        );
        if (question !== "adopt" || QUESTIONS.adopt[0].decode(bytes).events.length > 0) await node.afterPage();
        return answer;
      },
    };
    const events = { handles, publishes: {} };
    const party = { service: "ledger", sinceMs: 1, events: JSON.stringify(events) };
    const cluster = receiver === undefined ? "alone" : link as EventTransport;
    node.hub = await EventHub.open({
      folder: join(folder, name),
      nodeId: name,
      cluster: { name: () => name, link: () => cluster, changed: new Notifier() },
      deployed: () => [{ party, events, share: null, instances: [] }],
      drainingPids: () => [],
      successors: () => Promise.resolve(["ann"]),
      isKept: () => true,
      ...{ wake() {}, excuseCrashes() {}, renew() {}, log() {} },
    });
    node.queries = new StoredEventQueries(node.hub);
    const ports = { name: () => name, untilDrained: () => node.untilDrained(), log() {} };
    node.stored = new StoredEventsService(node.hub, node.queries, ports);
    return node;
  }

  /** The first letter of an id is the event's key. */
  publish(ids: string[], bytes = 1): Promise<void> {
    return this.hub.addAll(ids.map((id) => {
      const jobs = [{ handler: BOOK, key: id[0]!, keyRule: "" }];
      return { id, publishedAtMs: Date.now(), payload: new Uint8Array(bytes), jobs, isRevived: false };
    }));
  }

  /** Ends the jobs in the order in which they may run, and returns their ids. */
  async finishAll(): Promise<string[]> {
    const job = this.hub.core.jobs().find(({ state }) => state === "ready");
    if (job === undefined) return [];
    this.hub.tell((core) => core.tracker.release(job));
    await this.hub.store.flushed();
    return [job.event.id, ...await this.finishAll()];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.hub.close();
  }
}

function letter(id: string, handler = BOOK): DeadRow {
  const times = { publishedAtMs: 1, diedAtMs: Date.now() - SECOND };
  return { id, handler, key: null, ...times, attempts: 1, code: "UNKNOWN", message: "", payload: Uint8Array.of(0) };
}

test("moved events run before those that their publisher has stored on the receiver, also after a restart", async () => {
  {
    await using ann = await Node.open("ann");
    await using bob = await Node.open("bob", ann);
    for (const key of ["j", "k"]) {
      await bob.publish([`${key}1`, `${key}2`]);
      await ann.publish([`${key}4`, `${key}5`]);
      await bob.hub.handOver.run();
      if (key === "j") expect(await ann.finishAll()).toEqual(["j1", "j2", "j4", "j5"]);
    }
  }
  await using ann = await Node.open("ann");
  await using bob = await Node.open("bob", ann);
  await bob.publish(["k3"]);
  await bob.hub.handOver.run();
  await ann.publish(["k6"]);
  expect(await ann.finishAll()).toEqual(["k1", "k2", "k3", "k4", "k5", "k6"]);
});

test.each([[60, ["k2"]], [700, ["k1", "k2"]]])(
  "a job with a timeout of 600 s holds back only its key, and after a run of %d s the receiver gets %j",
  async (seconds, expected) => {
    await using ann = await Node.open("ann");
    await using bob = await Node.open("bob", ann);
    await bob.publish(["k1", "k2", "j1"]);
    const running = bob.hub.core.jobs()[0]!;
    running.state = "sent";
    const realNow = performance.now.bind(performance);
    using now = spyOn(performance, "now");
    const pages: string[][] = [];
    bob.afterPage = async () => {
      pages.push(await ann.finishAll());
      now.mockImplementation(() => realNow() + seconds * SECOND);
      if (pages.length === 1) await bob.publish(["j2"]);
      else bob.hub.tell((core) => core.tracker.release(running));
    };
    expect((await bob.hub.handOver.run()).problem).toBeNull();
    expect([pages[0], pages.flat().filter((id) => id[0] === "k")]).toEqual([["j1"], [...expected]]);
  },
);

test("after a lost answer a drained node holds the rest back and tries again, and no event runs twice", async () => {
  await using ann = await Node.open("ann");
  await using bob = await Node.open("bob", ann);
  await bob.publish(["k1", "k2", "k3"], PAGE_BYTES_MAX / 2);
  using setPaused = spyOn(EventCore.prototype, "setPaused");
  const retry = Promise.withResolvers<boolean>();
  const lastPage = Promise.withResolvers<void>();
  bob.untilDrained = () => retry.promise;
  bob.afterPage = () => Promise.reject(new CellError("ABORTED", "the answer is lost"));
  expect((await Array.fromAsync(bob.stored.handOverEvents()))[0]!.problem).toContain("the answer is lost");
  expect(setPaused).toHaveBeenLastCalledWith(new Set([BOOK]));
  expect(await ann.finishAll()).toEqual(["k1", "k2"]);
  bob.afterPage = () => ann.hub.core.tracker.has("k3") && lastPage.resolve();
  retry.resolve(true);
  await lastPage.promise;
  await bob.hub.handOver.run();
  expect(await ann.finishAll()).toEqual(["k3"]);
  expect(setPaused).toHaveBeenLastCalledWith(new Set());
});

test("events that arrive during a hand-over move too, and a node that keeps publishing reports a problem", async () => {
  await using ann = await Node.open("ann");
  await using bob = await Node.open("bob", ann);
  await bob.hub.store.putDead([letter("d1")]);
  let count = 0;
  bob.afterPage = () => bob.publish([`k${count++}`]);
  const { moved, problem } = await bob.hub.handOver.run();
  expect(problem).toContain("still publishes");
  expect(moved.waiting).toBeGreaterThan(0);
});

test("a report of a backlog is bounded, and is forgotten with its member", async () => {
  await using ann = await Node.open("ann");
  await using bob = await Node.open("bob", ann);
  const totals = { waiting: 1, delayed: 0, dead: 0 };
  for (const [length, events] of [[1, -1], [1, WAITING_EVENTS_MAX + 1], [10_001, 1]] as const) {
    const demand = Array.from({ length }, () => ({ handler: BOOK, events }));
    expect(() => void QUESTIONS.backlog[0].decode(QUESTIONS.backlog[0].encode({ totals, demand }))).toThrow();
  }
  bob.members.add("ann");
  for (const node of ["gone", "ann"]) bob.hub.reporter.onReport(node, { totals, demand: [] });
  expect(["ann", "gone"].map((node) => bob.hub.reporter.lastTotalsOf(node))).toEqual([totals, undefined]);
});

test("a schedule that cannot be retried keeps no other letter dead", async () => {
  const handles = { report: { ...HANDLING, on: CRON_EVENT, cron: "0 3 29 2 *" }, book: HANDLING };
  await using ann = await Node.open("ann", undefined, handles);
  await ann.hub.store.putDead([letter("cron-1", handlerId(CRON_EVENT, "ledger", "report")), letter("d1")]);
  using _ = spyOn(ann.hub.schedules, "revive").mockImplementation((events) =>
    events.some(({ id }) => id === "cron-1")
      ? Promise.reject(new CellError("UNAVAILABLE", "the store is away"))
      : Promise.resolve([...events])
  );
  expect(await Array.fromAsync(ann.stored.retryDeadLetters(["ledger.report", "ledger.book"]))).toEqual([
    { retried: ["ledger.book"], problem: null },
    { retried: [], problem: "ann: ledger.report: the store is away" },
  ]);
});

test("a page whose answer was lost is stored again after the receiver has handed it back", async () => {
  await using ann = await Node.open("ann");
  await using bob = await Node.open("bob", ann);
  await bob.publish(["k1"]);
  bob.afterPage = () => Promise.reject(new CellError("ABORTED", "the answer is lost"));
  await bob.hub.handOver.run();
  const jobs = [{ handler: BOOK, key: "k", keyRule: "", attempts: 0, failures: 0 }];
  const events = [{ id: "k1", publishedAtMs: 1, payload: Uint8Array.of(0), jobs }];
  await bob.queries.ask("adopt", { id: "back", events, remaining: 1 });
  await ann.finishAll();
  bob.afterPage = () => undefined;
  await bob.hub.handOver.run();
  expect(await ann.finishAll()).toEqual(["k1"]);
});
