import { expect, spyOn, test } from "bun:test";
import { join } from "node:path";
import { CellError, Notifier, SECOND } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import type { EventTransport, PeerCaller } from "../../cluster/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import type { Handling } from "../../schema/mod.ts";
import { handlerId } from "../core/mod.ts";
import { PublisherQuota } from "../core/publisher_quota.ts";
import { NUMBERED_EVENTS } from "../peers/mod.ts";
import { EventStore, type NumberedEvent } from "../storage/mod.ts";
import { EventHub } from "./event_hub.ts";
import { EventsService } from "./events_service.ts";

const DRIVE = handlerId("go", "rover", "drive");
const HANDLING: Handling = { on: "go", order: "key", priority: "medium", retries: 0, timeoutMs: 600 * SECOND };
const EVENTS = { handles: { drive: HANDLING }, publishes: {} };
const PARTY = { service: "rover", sinceMs: 1, events: JSON.stringify(EVENTS) };

let folder: string;
eachInHome((made) => void (folder = made));

/** A node whose service "rover", if it has one, is stopped. No link reaches it until it is in another's `linked`. */
class Node {
  hub!: EventHub;
  service!: EventsService;
  readonly members = new Set(["earth", "mars", "venus"]);
  readonly linked = new Map<string, Node | "silent">();
  #bundles = 0;

  constructor(readonly name: string, public hasRover: boolean) {}

  static async open(name: string, hasRover = false): Promise<Node> {
    const node = new Node(name, hasRover);
    const link: Partial<EventTransport> = {
      selfId: name,
      liveMembers: () => [...node.linked.keys()].map((id) => ({ id, startedAtMs: 1 })),
      memberIds: () => node.members,
      nameOf: (id) => id,
      failedNames: () => [],
      rttOf: () => undefined,
      async *openChannel() {},
      async ask(id, question, bytes) {
        const other = node.linked.get(id);
        if (typeof other !== "object") throw new CellError("UNAVAILABLE", `${id} does not answer`);
        return await other.service.queries.answer({ node: name, assertManager() {} } as PeerCaller, question, bytes);
      },
    };
    const cluster = { name: () => name, link: () => link as EventTransport, changed: new Notifier() };
    node.hub = await EventHub.open({
      ...{ folder: join(folder, name), nodeId: name, cluster },
      deployed: () => node.hasRover ? [{ party: PARTY, events: EVENTS, share: null, instances: [] }] : [],
      drainingPids: () => [],
      successors: () => Promise.resolve([]),
      isKept: () => true,
      ...{ wake() {}, excuseCrashes() {}, renew() {}, log() {} },
    });
    node.service = new EventsService(node.hub, cluster);
    return node;
  }

  setRover(hasRover: boolean): void {
    this.hasRover = hasRover;
    this.hub.refresh();
  }

  /** The first letter of an id is the event's key. */
  publish(...ids: string[]): Promise<void> {
    return this.hub.addAll(ids.map((id) => {
      const jobs = [{ handler: DRIVE, key: id[0]!, keyRule: "" }];
      return { id, publishedAtMs: Date.now(), payload: Uint8Array.of(0), jobs, isRevived: false };
    }));
  }

  async export(peer: string): Promise<NumberedEvent[]> {
    return await this.hub.bundled.send(peer, await this.hub.bundled.outgoing(peer, []), ++this.#bundles);
  }

  tellHandlers(to: Node): void {
    to.hub.bundled.learnHandlers(this.name, this.hub.bundled.handlersFor([]));
  }

  async import(peer: string, events: NumberedEvent[]): Promise<void> {
    await this.hub.bundled.receive(peer, events);
    await this.hub.bundled.heldCount();
  }

  /** Does what an export and its import do. */
  async carry(to: Node): Promise<void> {
    const acknowledgements = await this.hub.bundled.acknowledgementsFor(to.name);
    const events = await this.export(to.name);
    this.tellHandlers(to);
    await to.hub.bundled.acknowledge(this.name, acknowledgements, 0);
    await to.import(this.name, events);
  }

  link(other: Node | string): void {
    if (typeof other === "string") this.linked.set(other, "silent");
    else this.linked.set(other.name, other);
    this.hub.bundled.refresh();
  }

  /** Ends the jobs that the dispatcher would send, in its order, and returns their ids. */
  async run(): Promise<string[]> {
    const [first] = this.hub.core.jobs()[0]?.backlog.firsts() ?? [];
    if (first === undefined) return [];
    this.hub.tell((core) => core.release(first[1]));
    await this.hub.store.flushed();
    return [first[1].event.id, ...await this.run()];
  }

  async untilRun(...ids: string[]): Promise<void> {
    const seen: string[] = [];
    await until(async () => seen.push(...await this.run()) >= ids.length);
    expect(seen).toEqual(ids);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.hub.close();
  }
}

/** Opens earth, and mars with the handler. */
async function openPair(): Promise<{ earth: Node; mars: Node } & AsyncDisposable> {
  const stack = new AsyncDisposableStack();
  const earth = stack.use(await Node.open("earth"));
  const mars = stack.use(await Node.open("mars", true));
  mars.tellHandlers(earth);
  return { earth, mars, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

function numbered(number: number, id: string): NumberedEvent {
  return {
    handler: DRIVE,
    number,
    previous: 0,
    id,
    key: "a",
    keyRule: "",
    publishedAtMs: 1,
    payload: Uint8Array.of(0),
  };
}

const idsOf = (events: NumberedEvent[]): string[] => events.map(({ id }) => id);

test("an exported event waits, for its publisher's journal, until it is acknowledged", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.carry(mars);
  expect(await earth.service.waitingEvents(["a1", "b1"])).toEqual(["a1"]);
  await mars.carry(earth);
  expect(await earth.service.waitingEvents(["a1"])).toEqual([]);
});

test("only the keys of exported events are held while their node is away, also after a restart", async () => {
  {
    await using pair = await openPair();
    await pair.earth.publish("a1");
    await pair.earth.export("mars");
    await pair.earth.publish("a2", "b1");
  }
  await using earth = await Node.open("earth", true);
  expect(await earth.run()).toEqual(["b1"]);
});

test("a handler that moves gets the events of a key in order, by bundles alone", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.carry(mars);
  await mars.carry(earth);
  earth.setRover(true);
  mars.setRover(false);
  await earth.publish("a2");
  expect(await earth.run()).toEqual([]);
  await earth.carry(mars);
  await mars.export("earth");
  await mars.carry(earth);
  await earth.carry(mars);
  await mars.carry(earth);
  expect(await earth.run()).toEqual(["a1", "a2"]);
});

test("a key goes to a second far node only when the first has run its events", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await using venus = await Node.open("venus", true);
  venus.tellHandlers(earth);
  await earth.publish("a1");
  await earth.carry(mars);
  await earth.publish("a2", "b1");
  expect(idsOf(await earth.export("venus"))).toEqual(["b1"]);
  await mars.run();
  await mars.carry(earth);
  expect(idsOf(await earth.export("venus"))).toEqual(["b1", "a2"]);
});

test("two nodes with events of one key for each other both go on when a link returns", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.export("mars");
  earth.setRover(true);
  mars.setRover(false);
  earth.tellHandlers(mars);
  await mars.publish("a2");
  await mars.export("earth");
  await Promise.all([earth.publish("a3"), mars.publish("a4")]);
  expect([await earth.run(), await mars.run()]).toEqual([[], []]);
  earth.link(mars);
  mars.link(earth);
  await Promise.all([earth.untilRun("a2", "a3"), mars.untilRun("a1", "a4")]);
});

test("an unfinished event holds no other key, and a silent peer holds up no other peer", async () => {
  await using earth = await Node.open("earth");
  await using mars = await Node.open("mars", true);
  await using venus = await Node.open("venus", true);
  for (const node of [mars, venus]) node.tellHandlers(earth);
  await earth.publish("c1");
  await earth.export("mars");
  await earth.publish("a1", "b1");
  await earth.export("venus");
  await earth.publish("a2", "b2", "c2");
  earth.link("mars");
  earth.link(venus);
  await until(() => venus.hub.core.jobs().length === 2);
  await venus.service.queries.drop("b1");
  await earth.untilRun("b2");
});

test("the events for a node that is no member any more are delivered here, before later ones", async () => {
  await using pair = await openPair();
  const { earth } = pair;
  await earth.publish("a1");
  await earth.export("mars");
  await earth.publish("a2");
  earth.members.delete("mars");
  earth.hub.bundled.refresh();
  await earth.hub.bundled.heldCount();
  await earth.untilRun("a1", "a2");
});

test("a hand-over fails while this node has the only copy of exported events", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1");
  await earth.carry(mars);
  expect((await earth.hub.handOver.run()).problem).toContain("cell bundle export --for mars");
  await mars.carry(earth);
  expect((await earth.hub.handOver.run()).problem).toBeNull();
});

test("a dropped event is not exported again, and leaves no gap", async () => {
  await using pair = await openPair();
  const { earth, mars } = pair;
  await earth.publish("a1", "a2", "a3", "a4");
  await mars.import("earth", (await earth.export("mars")).slice(1, 2));
  for (const id of ["a1", "a2", "a4"]) expect(await earth.service.queries.drop(id)).toEqual([DRIVE]);
  await earth.publish("a5");
  expect(idsOf(await earth.export("mars"))).toEqual(["a3", "a5"]);
  await earth.carry(mars);
  expect(await mars.run()).toEqual(["a2", "a3", "a5"]);
});

test("purged events are not exported again, hold no key, and are not counted", async () => {
  await using pair = await openPair();
  const { earth } = pair;
  await earth.publish("a1", "b1");
  await earth.export("mars");
  expect(await earth.service.queries.purge({ services: ["rover"], delayed: [] })).toBe(2);
  expect(await earth.export("mars")).toEqual([]);
  expect((await earth.service.queries.counts()).filter(({ oldestMs }) => oldestMs !== null)).toEqual([]);
  await earth.publish("a2");
  expect(await earth.run()).toEqual(["a2"]);
});

test("a member's events count against its quota, and delete no dead letter", async () => {
  await using mars = await Node.open("mars", true);
  const letter = { ...numbered(0, "a1"), diedAtMs: Date.now(), attempts: 1, code: "UNKNOWN", message: "" };
  await mars.hub.store.putDead([letter]);
  using quota = spyOn(PublisherQuota.prototype, "assertHeadroom").mockImplementation((publisher) => {
    if (publisher.includes("earth")) throw new CellError("RESOURCE_EXHAUSTED", "full");
  });
  await mars.import("earth", [numbered(1, "b1")]);
  await mars.import("venus", [numbered(2, "a1"), numbered(3, "a1")]);
  expect(await mars.hub.store.dead("a1")).toHaveLength(1);
  expect(await mars.run()).toEqual(["a1", "a1"]);
  expect(quota).toHaveBeenCalled();
});

test("the key rule of a member's event is bounded", () => {
  const event = { ...numbered(1, "a1"), keyRule: "x".repeat(100_000) };
  expect(() => NUMBERED_EVENTS.decode(NUMBERED_EVENTS.encode([event]))).toThrow("keyRule");
});

test("the streams are read again after a failed first read", async () => {
  {
    await using pair = await openPair();
    await pair.earth.publish("a1");
    await pair.earth.export("mars");
  }
  using _read = spyOn(EventStore.prototype, "bundledCounts").mockRejectedValueOnce(new Error("busy"));
  await using earth = await Node.open("earth");
  earth.hub.bundled.refresh();
  await earth.hub.bundled.heldCount();
  expect(earth.hub.bundled.streams).toMatchObject([{ events: 1 }]);
});
