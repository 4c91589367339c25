import { expect } from "bun:test";
import { join } from "node:path";
import { CellError, Notifier, SECOND } from "../../../base/mod.ts";
import type { EventTransport, PeerCaller } from "../../../cluster/mod.ts";
import { until } from "../../../rpc/testing/test_service.ts";
import type { Handling } from "../../../schema/mod.ts";
import { handlerId } from "../../core/mod.ts";
import type { EventCluster } from "../../peers/mod.ts";
import type { NumberedEvent } from "../../storage/mod.ts";
import { EventHub } from "../event_hub.ts";
import { EventsService } from "../events_service.ts";

/** The handler of the service "rover". */
export const DRIVE = handlerId("go", "rover", "drive");
/** The options of `DRIVE`. */
export const HANDLING: Handling = { on: "go", order: "key", priority: "medium", retries: 0, timeoutMs: 600 * SECOND };
const EVENTS = { handles: { drive: HANDLING }, publishes: {} };
const PARTY = { service: "rover", sinceMs: 1, events: JSON.stringify(EVENTS) };

/** A node whose service "rover", if it has one, is stopped. No link reaches it until it is in another's `linked`. */
export class TestNode {
  hub!: EventHub;
  service!: EventsService;
  readonly members = new Set(["earth", "mars", "venus"]);
  readonly linked = new Map<string, TestNode | "silent">();
  hasLeft = false;
  #bundles = 0;

  constructor(readonly name: string, public hasRover: boolean) {}

  static async open(folder: string, name: string, hasRover = false, hasLeft = false): Promise<TestNode> {
    const node = new TestNode(name, hasRover);
    node.hasLeft = hasLeft;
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
    const cluster: EventCluster = {
      name: () => name,
      link: () => node.hasLeft ? "alone" : link as EventTransport,
      hasLeft: () => node.hasLeft,
      changed: new Notifier(),
    };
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

  /** Does what `cell leave` or `cell join` does. */
  setLeft(hasLeft: boolean): void {
    this.hasLeft = hasLeft;
    this.hub.syncer.refresh();
    this.hub.bundled.refresh();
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

  tellHandlers(to: TestNode): void {
    to.hub.bundled.learnHandlers(this.name, this.hub.bundled.handlersFor([]));
  }

  async import(peer: string, events: NumberedEvent[]): Promise<void> {
    await this.hub.bundled.receive(peer, events);
    await this.hub.bundled.heldCount();
  }

  /** Does what an export and its import do. */
  async carry(to: TestNode): Promise<void> {
    const acknowledgements = await this.hub.bundled.acknowledgementsFor(to.name);
    const events = await this.export(to.name);
    this.tellHandlers(to);
    await to.hub.bundled.acknowledge(this.name, acknowledgements, 0);
    await to.import(this.name, events);
  }

  link(other: TestNode | string): void {
    if (typeof other === "string") this.linked.set(other, "silent");
    else this.linked.set(other.name, other);
    this.hub.bundled.refresh();
  }

  /** Ends the jobs that the dispatcher would send, in its order, and returns their ids. */
  async run(): Promise<string[]> {
    const [first] = this.hub.core.jobs()[0]?.backlog.firsts() ?? [];
    if (first === undefined) return [];
    this.hub.tell((core) => core.tracker.release(first[1]));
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
