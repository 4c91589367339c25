import { backoffMs, MINUTE, SECOND } from "../../base/mod.ts";
import type { Handling } from "../../schema/mod.ts";
import { LOCAL } from "./peer_channel_messages.ts";

/** The event declarations of one release, or of one `cell run` process. */
export interface Party {
  readonly service: string;
  /** The time at which the release was deployed or the process started. */
  readonly sinceMs: number;
  /** Whether the release is a candidate, such as a canary, that has not been promoted and may still be rolled back. */
  readonly isCandidate?: boolean;
  /** The SHA-256 of the release's package. Missing for a process. */
  readonly package?: string;
  /** `ServiceEvents` as JSON. */
  readonly events: string;
}

/**
 * The event declarations of all releases and processes on one node. Only that node changes the record; the greater
 * version wins.
 */
export interface Declaration {
  readonly node: string;
  readonly version: number;
  readonly parties: readonly Party[];
}

/**
 * The request or reply of a declaration sync: the version that the sender has of each node's declaration, and the
 * declarations that the receiver may lack.
 */
export interface SyncMessage {
  readonly versions: readonly { readonly node: string; readonly version: number }[];
  readonly declarations: readonly Declaration[];
}

/** An event handler (one method of a service), merged from the declarations of all nodes. */
export interface KnownHandler {
  readonly id: string;
  readonly service: string;
  readonly method: string;
  /**
   * The handler's options from the newest release or process, preferring a promoted release to a candidate. They apply
   * to the instances of all releases, except for the key filter `only`.
   */
  readonly options: Handling;
  /** The time at which the release or process that supplies `options` was deployed or started. */
  readonly sinceMs: number;
  /** The handler's options in each release or process. An event is stored if it matches any of them. */
  readonly variants: readonly { readonly options: Handling; readonly isCandidate: boolean }[];
  /** The nodes that declare the handler. `LOCAL` is first if it is among them. Empty for an unplaced service. */
  readonly nodes: readonly string[];
}

/** A live member. `startedAtMs` differs after each start of its agent. */
export interface LiveMember {
  readonly id: string;
  readonly startedAtMs: number;
}

/**
 * The state of a service that no node declares: it still has the package that declared its handlers, or else a
 * member runs it, only has it, or none has it.
 */
export type Placement = "unchanged" | "running" | "placed" | "unplaced" | "not kept";

/** The node id under which `stored` lists the parties of unplaced services. */
const UNPLACED = "unplaced";
/** The delay before a failed sync is retried. It doubles up to `AGAIN_MS_MAX`. */
const AGAIN_MS_FIRST = SECOND / 4;
const AGAIN_MS_MAX = MINUTE / 6;
/**
 * The highest version accepted for a declaration that another node relays, so that the declaring node can always
 * publish a higher one. Real versions derive from clocks, and never reach it.
 */
const RELAYED_VERSION_MAX = 2 ** 52;

/** The name of a handler in messages and in the database. */
export function handlerId(event: string, service: string, method: string): string {
  return `${event} ${service}.${method}`;
}

/** Splits a `handlerId` into the event name and SERVICE.METHOD. */
export function handlerParts(id: string): { event: string; handler: string } {
  const space = id.indexOf(" ");
  return { event: id.slice(0, space), handler: id.slice(space + 1) };
}

/**
 * The event handlers of the whole cluster. A node syncs declarations with each live member whenever its own change,
 * either node restarts, or the member is back from an absence.
 */
export class HandlerRegistry {
  /** A counter that increases whenever a declaration changes. */
  revision = 0;
  readonly #declarations = new Map<string, Declaration>();
  readonly #exchanges = new Map<string, { stamp: string; failures: number; dueMs: number; isOpen: boolean }>();
  /** The parties that each service had when a node last declared it. */
  readonly #lastParties = new Map<string, readonly Party[]>();
  /** The services of `#lastParties` that no node declares now, and those of them that wait for a node. */
  #undeclared = new Set<string>();
  #unplaced = new Set<string>();
  #former: HandlerRegistry | undefined;
  #byId = new Map<string, KnownHandler>();
  #byEvent = new Map<string, KnownHandler[]>();

  /**
   * `handlesOf` returns the handlers that a release or process declares, by method. In `stored`, this node's own
   * declaration has the node id `LOCAL`.
   */
  constructor(
    stored: readonly Declaration[],
    private readonly handlesOf: (party: Party) => { readonly [method: string]: Handling },
  ) {
    this.#restore(stored);
  }

  get declarations(): Declaration[] {
    return [...this.#declarations.values()];
  }

  /** The argument for the constructor after a restart. */
  get stored(): Declaration[] {
    const parties = this.#unplacedParties();
    const unplaced = parties.length === 0 ? [] : [{ node: UNPLACED, version: 0, parties }];
    return [...this.declarations, ...unplaced, ...this.#former?.stored ?? []];
  }

  /**
   * The handlers of the cluster that this node has left; undefined unless it has. They get no new events, but their
   * stored events wait for the node's return.
   */
  get former(): HandlerRegistry | undefined {
    return this.#former;
  }

  /** Whether `keepUnplaced` has any service to ask about. */
  get hasUndeclared(): boolean {
    return this.#undeclared.size > 0;
  }

  get own(): Declaration {
    return this.#declarations.get(LOCAL) ?? { node: LOCAL, version: 0, parties: [] };
  }

  handler(id: string): KnownHandler | undefined {
    return this.#byId.get(id);
  }

  handlersOf(event: string): readonly KnownHandler[] {
    return this.#byEvent.get(event) ?? [];
  }

  handlers(): KnownHandler[] {
    return [...this.#byId.values()];
  }

  /** Replaces this node's declaration, and raises its version if it has changed. */
  declare(parties: readonly Party[], wallMs: number): void {
    if (JSON.stringify(parties) === JSON.stringify(this.own.parties)) return;
    this.#put({ node: LOCAL, version: Math.max(this.own.version + 1, Math.floor(wallMs)), parties });
  }

  /** Deletes the declarations and sync state of nodes that are not in `members`. */
  keepOnly(members: ReadonlySet<string>): void {
    for (const node of this.#exchanges.keys()) if (!members.has(node)) this.#exchanges.delete(node);
    const gone = [...this.#declarations.keys()].filter((node) => node !== LOCAL && !members.has(node));
    for (const node of gone) this.#declarations.delete(node);
    if (gone.length > 0) this.#index();
  }

  /** Moves all that is known of other nodes to `former`. */
  leaveCluster(): void {
    if (this.#former !== undefined) return;
    this.#former = new HandlerRegistry(this.stored.filter(({ node }) => node !== LOCAL), this.handlesOf);
    this.keepOnly(new Set());
    this.keepUnplaced(() => "not kept");
  }

  /** Undoes `leaveCluster`. Call `keepOnly` next, since the node may have joined another cluster. */
  rejoinCluster(): void {
    const stored = this.#former?.stored;
    this.#former = undefined;
    if (stored !== undefined) this.#restore(stored.filter(({ node }) => !this.#declarations.has(node)));
  }

  /**
   * Keeps the handlers of each service that no node is known to declare, as after the removal of its only node.
   * Publishers would otherwise drop its events until they hear from its next node. `packages` are those that declared
   * its handlers last.
   */
  keepUnplaced(placementOf: (service: string, packages: readonly string[]) => Placement): void {
    const unplaced = new Set<string>();
    for (const service of this.#undeclared) {
      const placement = placementOf(service, this.#lastParties.get(service)!.flatMap((party) => party.package ?? []));
      if (placement === "unchanged" || placement === "unplaced") unplaced.add(service);
      // The new node's status may arrive before its declaration.
      if (placement === "placed" && this.#unplaced.has(service)) unplaced.add(service);
      if (placement !== "not kept") continue;
      this.#lastParties.delete(service);
      this.#undeclared.delete(service);
    }
    if (unplaced.symmetricDifference(this.#unplaced).size === 0) return;
    this.#unplaced = unplaced;
    this.#index();
  }

  /** Marks the due syncs as started, and returns the ids of their members. Call `onExchanged` when each ends. */
  beginExchanges(members: readonly LiveMember[], nowMs: number): string[] {
    // During a partition, a member may learn of a handler whose node is down by the time that the partition heals.
    const live = new Set(members.map(({ id }) => id));
    for (const [node, exchange] of this.#exchanges) if (!live.has(node)) exchange.stamp = "";
    return members.filter(({ id, startedAtMs }) => {
      const stamp = `${startedAtMs} ${this.own.version}`;
      const last = this.#exchanges.get(id);
      if (last !== undefined && (last.isOpen || (last.stamp === stamp && last.dueMs > nowMs))) return false;
      this.#exchanges.set(id, { stamp, failures: last?.failures ?? 0, dueMs: Infinity, isOpen: true });
      return true;
    }).map(({ id }) => id);
  }

  /** Makes a sync with every member due. */
  repeatExchanges(): void {
    for (const exchange of this.#exchanges.values()) exchange.stamp = "";
  }

  onExchanged(node: string, hasSucceeded: boolean, nowMs: number): void {
    const exchange = this.#exchanges.get(node);
    if (exchange === undefined) return;
    exchange.isOpen = false;
    if (hasSucceeded) exchange.failures = 0;
    else exchange.dueMs = nowMs + backoffMs(++exchange.failures, AGAIN_MS_FIRST, AGAIN_MS_MAX);
  }

  /** Whether a sync is in progress with a member whose previous sync did not fail. */
  get isExchanging(): boolean {
    return this.#exchanges.values().some(({ isOpen, failures }) => isOpen && failures === 0);
  }

  /** Returns the time of the next retry of a sync with any of these members. */
  nextExchangeMs(members: readonly LiveMember[]): number {
    return Math.min(...members.map(({ id }) => this.#exchanges.get(id)?.dueMs ?? Infinity));
  }

  /** Builds a sync request or, given the request `asked`, its reply. */
  syncMessage(selfId: string, asked?: SyncMessage): SyncMessage {
    const all = this.declarations.map((one) => (one.node === LOCAL ? { ...one, node: selfId } : one));
    const theirs = new Map(asked?.versions.map(({ node, version }) => [node, version]));
    return {
      versions: all.map(({ node, version }) => ({ node, version })),
      declarations: all.filter(({ node, version }) =>
        asked === undefined ? node === selfId : version > (theirs.get(node) ?? 0)
      ),
    };
  }

  /**
   * Merges a sync request. Only the requester's own declaration is accepted from it. If the requester knows newer ones,
   * this node asks it back: a service may have moved from there to a node that this one cannot reach. Returns whether
   * a withdrawal waits for that reply.
   */
  learnFromRequester(selfId: string, requester: string, { versions, declarations }: SyncMessage): boolean {
    const before = this.#declarations.get(requester);
    this.learn(selfId, requester, { versions, declarations: declarations.filter(({ node }) => node === requester) });
    const exchange = this.#exchanges.get(requester);
    const isBehind = versions.some((one) => one.node !== selfId && this.#isNewer({ ...one, parties: [] }, requester));
    if (exchange !== undefined && isBehind) exchange.stamp = "";
    return before !== undefined && isBehind && this.#postponeWithdrawals(before);
  }

  /**
   * Merges a sync reply. If the sender relays a third node's declaration, this node then syncs with that node directly,
   * in case the sender forged the declaration.
   */
  learn(selfId: string, sender: string, { versions, declarations }: SyncMessage): void {
    for (const one of declarations) {
      if (one.node === selfId || one.node === LOCAL || !this.#isNewer(one, sender)) continue;
      this.#put(one);
      const exchange = this.#exchanges.get(one.node);
      if (one.node !== sender && exchange !== undefined) exchange.stamp = "";
    }
    // After a restore from backup, peers have a higher version of this node's declaration than the node itself.
    const remembered = versions.find(({ node }) => node === selfId)?.version ?? 0;
    if (remembered > this.own.version && remembered <= RELAYED_VERSION_MAX) {
      this.#put({ ...this.own, version: remembered + 1 });
    }
  }

  /**
   * Puts back the services that a node has withdrawn since `before`, or their events would be dropped until their next
   * node is known. With the earlier version, the next reply brings the withdrawal again, together with that node.
   * Returns whether there were any.
   */
  #postponeWithdrawals(before: Declaration): boolean {
    const { version, parties } = this.#declarations.get(before.node)!;
    const withdrawn = before.parties.filter(({ service }) => !parties.some((party) => party.service === service));
    if (withdrawn.length === 0 || before.version >= version) return false;
    this.#put({ ...before, parties: [...parties, ...withdrawn] });
    return true;
  }

  #isNewer({ node, version }: Declaration, sender: string): boolean {
    const known = this.#declarations.get(node)?.version ?? 0;
    if (node !== sender) return version > known && version <= RELAYED_VERSION_MAX;
    return version > known || (known > RELAYED_VERSION_MAX && version !== known);
  }

  #restore(stored: readonly Declaration[]): void {
    for (const declaration of stored) this.#declarations.set(declaration.node, declaration);
    const unplaced = this.#declarations.get(UNPLACED)?.parties ?? [];
    this.#declarations.delete(UNPLACED);
    this.#remember(unplaced);
    this.#unplaced = new Set(unplaced.map(({ service }) => service));
    this.#index();
  }

  #put(declaration: Declaration): void {
    this.#declarations.set(declaration.node, declaration);
    this.#index();
  }

  #remember(parties: readonly Party[]): void {
    for (const [service, own] of Map.groupBy(parties, ({ service }) => service)) this.#lastParties.set(service, own);
  }

  #unplacedParties(): Party[] {
    return [...this.#unplaced].flatMap((service) => this.#lastParties.get(service) ?? []);
  }

  #index(): void {
    this.revision++;
    const parties = this.declarations.flatMap(({ node, parties }) => parties.map((party) => ({ on: [node], party })));
    this.#remember(parties.map(({ party }) => party));
    this.#undeclared = new Set(this.#lastParties.keys()).difference(new Set(parties.map(({ party }) => party.service)));
    this.#unplaced = this.#unplaced.intersection(this.#undeclared);
    parties.push(...this.#unplacedParties().map((party) => ({ on: [], party })));
    this.#byId = new Map();
    const rank = ({ isCandidate }: Party): number => (isCandidate ? 0 : 1);
    parties.sort((a, b) => rank(a.party) - rank(b.party) || a.party.sinceMs - b.party.sinceMs);
    for (const { on, party } of parties) {
      for (const [method, options] of Object.entries(this.handlesOf(party))) {
        const id = handlerId(options.on, party.service, method);
        const before = this.#byId.get(id);
        const nodes = [...new Set([...before?.nodes ?? [], ...on])].sort();
        const variants = [...before?.variants ?? [], { options, isCandidate: party.isCandidate === true }];
        this.#byId.set(id, { id, service: party.service, method, options, sinceMs: party.sinceMs, variants, nodes });
      }
    }
    this.#byEvent = Map.groupBy(this.handlers().sort((a, b) => (a.id < b.id ? -1 : 1)), ({ options }) => options.on);
  }
}
