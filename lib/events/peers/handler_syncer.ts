import { mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { CellError, logFailure, Notifier, SECOND, toCellError, tolerating } from "../../base/mod.ts";
import type { EventTransport } from "../../cluster/mod.ts";
import { readPeerEvents, type ServiceEvents } from "../../schema/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { type Declaration, HandlerRegistry, type Party, type Placement, type SyncMessage } from "../core/mod.ts";
import { SYNC_MESSAGE } from "./message_codecs.ts";

/**
 * The maximum time that a deploy, or a node's first event, waits for the sync of handler declarations with the members.
 */
const SPREAD_MS_MAX = 3 * SECOND;
/** The maximum number of warnings logged about the unreadable event declarations of one release or process. */
const PROBLEMS_LOGGED_MAX = 10;

/** The view of the cluster that the events module needs. */
export interface EventCluster {
  /** The name of this node. */
  name(): string;
  /**
   * Returns the transport to other nodes; "away" if the node is a member but its network is off; "alone" if it is in no
   * cluster.
   */
  link(): EventTransport | "away" | "alone";
  /** Whether the node is "alone" because it has left a cluster to which it can return. */
  hasLeft?(): boolean;
  /** Tells whether a service still has one of `packages`, or else whether one of `members` or this node has it. */
  placementOf?(service: string, packages: readonly string[], members: ReadonlySet<string>): Placement;
  /** Notified when members or the network change. */
  readonly changed: Notifier;
}

/**
 * Syncs the handler registry with the other nodes. It also saves the registry to disk, in case this node starts while
 * others are down.
 */
export class HandlerSyncer {
  readonly registry: HandlerRegistry;
  /**
   * Whether this node needs the other nodes' event handlers. Until it does, it starts syncs only if it has an event
   * declaration of its own.
   */
  #isAsking = false;
  #isClosed = false;
  #saved: number;
  readonly #parsed = new WeakMap<Party, ServiceEvents>();
  readonly #exchanged = new Notifier();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly path: string,
    private readonly cluster: EventCluster,
    private readonly onChange: () => void,
    private readonly log: (line: string) => void,
  ) {
    this.registry = new HandlerRegistry(this.#read(), (party) => this.eventsOf(party).handles);
    this.#saved = this.registry.revision;
  }

  get link(): EventTransport | undefined {
    const link = this.cluster.link();
    return typeof link === "string" ? undefined : link;
  }

  /** Starts the due syncs of handler declarations with other nodes, and saves the registry if it has changed. */
  refresh(): void {
    if (this.#isClosed) return;
    const link = this.cluster.link();
    if (this.cluster.hasLeft?.()) this.registry.leaveCluster();
    else if (link !== "away") this.#followMembers(link === "alone" ? new Set() : link.memberIds());
    clearTimeout(this.#timer);
    if (typeof link !== "string" && (this.#isAsking || this.registry.own.version > 0)) {
      const members = link.liveMembers();
      for (const node of this.registry.beginExchanges(members, performance.now())) void this.#exchange(link, node);
      const waitMs = this.registry.nextExchangeMs(members) - performance.now();
      if (waitMs < Infinity) this.#timer = setTimeout(() => this.refresh(), waitMs + 1).unref();
    }
    if (this.#saved === this.registry.revision) return;
    this.#saved = this.registry.revision;
    this.#save();
    this.onChange();
  }

  /** Resolves when this node has exchanged its declarations with every member that answers, or after `SPREAD_MS_MAX`. */
  async spread(): Promise<void> {
    this.#isAsking = true;
    const endMs = performance.now() + SPREAD_MS_MAX;
    for (this.refresh(); !this.#isClosed && performance.now() < endMs; this.refresh()) {
      const link = this.cluster.link();
      const isArriving = link === "away" || (link !== "alone" && link.isArriving);
      if (!isArriving && !this.registry.isExchanging) return;
      const notifier = isArriving ? this.cluster.changed : this.#exchanged;
      await notifier.after(notifier.count, undefined, endMs - performance.now());
    }
  }

  /**
   * Merges another node's handler declarations from its sync request, and returns the reply. Throws UNAVAILABLE while
   * the network is off.
   */
  answer(requester: string, sync: SyncMessage): SyncMessage {
    const selfId = this.link?.selfId;
    if (selfId === undefined) throw new CellError("UNAVAILABLE", "the network of this node is not on yet");
    const hasPostponed = this.registry.learnFromRequester(selfId, requester, sync);
    // By this node's first event the requester may be off, and its removed handler would get events.
    if (hasPostponed) this.#isAsking = true;
    this.refresh();
    return this.registry.syncMessage(selfId, sync);
  }

  /** Merges the declarations of a bundle, and tells the members of new ones: their node cannot reach the members. */
  learnFromBundle(selfId: string, peer: string, sync: SyncMessage): void {
    const { revision } = this.registry;
    this.registry.learn(selfId, peer, sync);
    if (this.registry.revision !== revision) {
      this.#isAsking = true;
      this.registry.repeatExchanges();
    }
    this.refresh();
  }

  /** Parses a party's event declarations. Invalid parts are skipped, and logged once. */
  eventsOf(party: Party): ServiceEvents {
    let events = this.#parsed.get(party);
    if (events !== undefined) return events;
    const problems: string[] = [];
    this.#parsed.set(party, events = readPeerEvents(party.events, (problem) => problems.push(problem)));
    for (const problem of problems.slice(0, PROBLEMS_LOGGED_MAX)) {
      this.log(`warn: reading the events of ${party.service}: ${problem}`);
    }
    return events;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #followMembers(members: ReadonlySet<string>): void {
    const { registry, cluster } = this;
    registry.rejoinCluster();
    registry.keepOnly(members);
    registry.keepUnplaced((service, packages) => cluster.placementOf?.(service, packages, members) ?? "not kept");
  }

  async #exchange(link: EventTransport, node: string): Promise<void> {
    let isDone = true;
    try {
      const answer = await link.ask(node, "news", SYNC_MESSAGE.encode(this.registry.syncMessage(link.selfId)));
      this.registry.learn(link.selfId, node, SYNC_MESSAGE.decode(answer));
    } catch (thrown) {
      isDone = false;
      // Log only invalid messages: the cluster module already logs unreachable members.
      const { code, message } = toCellError(thrown);
      if (code === "INVALID_ARGUMENT") this.log(`warn: exchanging handlers with ${link.nameOf(node)}: ${message}`);
    }
    this.registry.onExchanged(node, isDone, performance.now());
    this.refresh();
    this.#exchanged.notify();
  }

  #read(): readonly Declaration[] {
    const read = () => SYNC_MESSAGE.decode(readFileSync(this.path)).declarations;
    return logFailure(this.log, `warn: reading ${this.path}`, () => tolerating(["ENOENT"], read)) ?? [];
  }

  #save(): void {
    logFailure(this.log, "warn: remembering the handlers of events", () => {
      // A recursive `mkdirSync` would bring a removed home back.
      tolerating(["EEXIST"], () => mkdirSync(dirname(this.path), { mode: 0o700 }));
      replaceFile(this.path, SYNC_MESSAGE.encode({ versions: [], declarations: this.registry.stored }));
    });
  }
}
