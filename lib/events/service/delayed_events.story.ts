import { afterEach, expect, setSystemTime, spyOn, test } from "bun:test";
import { join } from "node:path";
import { CellError, DAY, GrowableBuffer, MINUTE, Notifier, SECOND } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import type { EventTransport, PeerCaller } from "../../cluster/mod.ts";
import { handlingOf, unknownCodec } from "../../schema/mod.ts";
import type { OutgoingDelayedEvent, PublishOutcome } from "../../service/agent_api/mod.ts";
import { delayOf } from "../../service/mod.ts";
import { QUESTIONS } from "../peers/mod.ts";
import { COMPARED_MAX } from "../storage/mod.ts";
import { EventHub } from "./event_hub.ts";
import { StoredEventQueries } from "./stored_event_queries.ts";

/** An id has at least 8 characters. */
const PREFIX = "event-";
const NOW_MS = Date.UTC(2025, 5);
const JOURNALLED = { journal: { publishedAtMs: NOW_MS, isReplay: false } };
const REPLAYED = { journal: { publishedAtMs: NOW_MS, isReplay: true } };
const TOMORROW = { key: "k", dueAtMs: NOW_MS + DAY };

let folder: string;
let nodes: Map<string, Node>;
eachInFolder((made) => {
  folder = made;
  nodes = new Map();
  setSystemTime(NOW_MS);
});
afterEach(() => void setSystemTime());

/** A member with a stopped handler, so that released events stay in its queue. */
class Node {
  hub!: EventHub;
  isLive = true;
  comparisons = 0;

  static async open(name: string): Promise<Node> {
    const node = new Node();
    const link: Partial<EventTransport> = {
      selfId: name,
      liveMembers: () =>
        [...nodes].filter(([id, { isLive }]) => id !== name && isLive).map(([id]) => ({ id, startedAtMs: 1 })),
      memberIds: () => new Set(nodes.keys()),
      nameOf: (id) => id,
      rttOf: () => undefined,
      async ask(id, question, bytes) {
        if (question !== "compareDelayed") throw new CellError("UNIMPLEMENTED", `no answer to ${question}`);
        node.comparisons++;
        return await new StoredEventQueries(nodes.get(id)!.hub).answer({ node: name } as PeerCaller, question, bytes);
      },
    };
    const events = { handles: { send: handlingOf({ on: "reminder" }) }, publishes: {} };
    const party = { service: "mail", sinceMs: 1, events: JSON.stringify(events) };
    node.hub = await EventHub.open({
      folder: join(folder, name),
      nodeId: name,
      cluster: { name: () => name, link: () => link as EventTransport, changed: new Notifier() },
      deployed: () => [{ party, events, share: null, instances: [] }],
      drainingPids: () => [],
      successors: () => Promise.resolve([]),
      isKept: () => true,
      ...{ wake() {}, excuseCrashes() {}, renew() {}, log() {} },
    });
    nodes.set(name, node);
    return node;
  }

  async publish(id: string, more: Partial<OutgoingDelayedEvent> = {}, publisher = "shop"): Promise<PublishOutcome> {
    const writer = new GrowableBuffer(16);
    unknownCodec("event").encode(null, writer);
    const event = {
      event: "reminder",
      id: PREFIX + id,
      payload: writer.written(),
      key: null,
      dueAtMs: NOW_MS,
      ...more,
    };
    return (await this.hub.delayed.publish([event], publisher))[0]!;
  }

  /** Resolves when exactly these events are delayed. */
  async untilDelayed(...ids: string[]): Promise<void> {
    while (
      String((await this.hub.store.delayed("list", null))!.map(({ id }) => id.slice(PREFIX.length))) !== String(ids)
    ) {
      await Bun.sleep(1);
    }
  }

  released(): string[] {
    return [...this.hub.core.jobs()].map(({ event }) => event.id.slice(PREFIX.length));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.hub.close();
  }
}

// Bull 244 and 1705, BullMQ 1680.
test("a delay of 30 days is not early and blocks no shorter one, and a time before 1970 is due at once", async () => {
  await using ann = await Node.open("ann");
  await ann.publish("long", delayOf("reminder", { after: "30d" }));
  await ann.publish("short", delayOf("reminder", { after: 5 }));
  await ann.publish("past", delayOf("reminder", { at: new Date("1969-07-20") }));
  await ann.untilDelayed("short", "long");
  setSystemTime(NOW_MS + 30 * DAY - 1);
  await ann.untilDelayed("long");
  expect(ann.released()).toEqual(["past", "short"]);
  setSystemTime(NOW_MS + 30 * DAY);
  await ann.untilDelayed();
  expect(ann.released()).toEqual(["past", "short", "long"]);
});

test("a replayed event does not replace a later one, and its journal hears of that", async () => {
  await using ann = await Node.open("ann");
  setSystemTime(NOW_MS + SECOND);
  await ann.publish("new", TOMORROW, "other");
  await ann.publish("stale", { ...TOMORROW, ...REPLAYED });
  expect(await ann.hub.store.delayed("dropped")).toEqual([`${PREFIX}stale`]);
  await ann.untilDelayed("new");
});

test("a replay does not repeat an event that was handled while its publisher was stopped", async () => {
  await using ann = await Node.open("ann");
  await ann.publish("once", JOURNALLED);
  await ann.untilDelayed();
  await ann.hub.store.flushed();
  ann.hub.tell((core) => [...core.jobs()].forEach((job) => core.tracker.release(job)));
  await ann.hub.store.flushed();
  await ann.publish("once", REPLAYED);
  await ann.untilDelayed();
  expect(ann.released()).toEqual([]);
});

test("a former owner waits for the members, and does not repeat what the next owner has released", async () => {
  setSystemTime();
  await using bob = await Node.open("bob");
  await bob.publish("once", REPLAYED);
  await bob.untilDelayed();
  bob.isLive = false;
  await using ann = await Node.open("ann");
  await ann.publish("once", JOURNALLED);
  await ann.publish("plain", {}, "other");
  await ann.untilDelayed("once");
  bob.isLive = true;
  await ann.untilDelayed();
  expect([ann.released(), bob.released()]).toEqual([["plain"], ["once"]]);
});

test("a publisher over its share keeps its order, and holds up no other", async () => {
  setSystemTime();
  await using ann = await Node.open("ann");
  const add = ann.hub.add.bind(ann.hub);
  const full = spyOn(ann.hub, "add").mockImplementation((event) =>
    event.publisher === "shop" && event.id.endsWith("large")
      ? Promise.reject(new CellError("RESOURCE_EXHAUSTED", "full"))
      : add(event)
  );
  await Promise.all([ann.publish("large"), ann.publish("small")]);
  await ann.publish("other", {}, "other");
  await ann.untilDelayed("large", "small");
  full.mockRestore();
  await ann.untilDelayed();
  expect(ann.released()).toEqual(["other", "large", "small"]);
});

test("a node whose clock is not set takes no new event", async () => {
  await using ann = await Node.open("ann");
  setSystemTime(MINUTE);
  expect((await ann.publish("new", { dueAtMs: DAY })).error).toMatchObject({ code: "UNAVAILABLE", retryable: true });
  expect((await ann.publish("replayed", REPLAYED)).error).toBeNull();
});

test("an event without a key or copies waits for no member", async () => {
  await using ann = await Node.open("ann");
  await using _bob = await Node.open("bob");
  await ann.publish("plain");
  await ann.untilDelayed();
  expect([ann.released(), ann.comparisons]).toEqual([["plain"], 0]);
});

test("a comparison is bounded", () => {
  const heads = Array(COMPARED_MAX + 1).fill({ id: "a", event: "e", publishedAtMs: 1, ...TOMORROW });
  const [codec] = QUESTIONS.compareDelayed;
  expect(() => void codec.decode(codec.encode({ heads, keeper: "both" }))).toThrow();
});

test("a new event replaces that of a node whose clock is ahead", async () => {
  await using ann = await Node.open("ann");
  await using bob = await Node.open("bob");
  await ann.publish("old", TOMORROW);
  setSystemTime(NOW_MS - 3 * SECOND);
  // On a busy machine, a comparison can miss its deadline.
  for (let tries = 0; tries < 5; tries++) await bob.publish("new", TOMORROW);
  await ann.untilDelayed();
  await bob.untilDelayed("new");
});
