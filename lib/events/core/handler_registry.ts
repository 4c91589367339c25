import { backoffMs, MINUTE, SECOND } from "../../base/mod.ts";
import type { Handling } from "../../schema/mod.ts";
import { LOCAL } from "./peer_channel_messages.ts";

/** The events of one release, or of one process of `cell run`. */
export interface Party {
  readonly service: string;
  /** When it was deployed or started. */
  readonly sinceMs: number;
  /** The release is on trial, and may be undone. */
  readonly isCandidate?: boolean;
  /** `ServiceEvents` as JSON. */
  readonly events: string;
}

/** The parties of one node. Only that node changes it, and the greater version wins. */
export interface Declaration {
  readonly node: string;
  readonly version: number;
  readonly parties: readonly Party[];
}

/** Both halves of an exchange: the sender's versions of all nodes, and declarations that the receiver may lack. */
export interface SyncMessage {
  readonly versions: readonly { readonly node: string; readonly version: number }[];
  readonly declarations: readonly Declaration[];
}

/** One handling method, on whatever nodes. */
export interface KnownHandler {
  readonly id: string;
  readonly service: string;
  readonly method: string;
  /** Of the newest party that is no candidate, if there is one. They hold for all instances, except for `only`. */
  readonly options: Handling;
  /** When that party was deployed or started. */
  readonly sinceMs: number;
  /** The options in each party. An event is kept if any of them wants it. */
  readonly variants: readonly { readonly options: Handling; readonly isCandidate: boolean }[];
  /** The nodes that declare it; `LOCAL` is first if it is among them. */
  readonly nodes: readonly string[];
}

/** A live member. `startedAtMs` differs after each start of its agent. */
export interface LiveMember {
  readonly id: string;
  readonly startedAtMs: number;
}

/** A failed exchange is repeated after this time, which doubles up to the second value. */
const AGAIN_MS_FIRST = SECOND / 4;
const AGAIN_MS_MAX = MINUTE / 6;
/** No clock reaches this version. A node accepts relayed versions only up to this one, so it can always count higher. */
const RELAYED_VERSION_MAX = 2 ** 52;

/** The name of a handler in messages and in the database. */
export function handlerId(event: string, service: string, method: string): string {
  return `${event} ${service}.${method}`;
}

/** The event of a `handlerId`, and its SERVICE.METHOD. */
export function handlerParts(id: string): { event: string; handler: string } {
  const space = id.indexOf(" ");
  return { event: id.slice(0, space), handler: id.slice(space + 1) };
}

/**
 * The handlers of the cluster. A node exchanges declarations with each live member after every change and every start of either.
 */
export class HandlerRegistry {
  /** Grows with every change of a declaration. */
  revision = 0;
  readonly #declarations = new Map<string, Declaration>();
  readonly #exchanges = new Map<string, { stamp: string; failures: number; dueMs: number; isOpen: boolean }>();
  #byId = new Map<string, KnownHandler>();
  #byEvent = new Map<string, KnownHandler[]>();

  /** `handlesOf` reads a party's handlers, by method. This node's own declaration stands under `LOCAL` in `stored`. */
  constructor(
    stored: readonly Declaration[],
    private readonly handlesOf: (party: Party) => { readonly [method: string]: Handling },
  ) {
    for (const declaration of stored) this.#declarations.set(declaration.node, declaration);
    this.#index();
  }

  get declarations(): Declaration[] {
    return [...this.#declarations.values()];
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

  /** Sets this node's parties. */
  declare(parties: readonly Party[], wallMs: number): void {
    if (JSON.stringify(parties) === JSON.stringify(this.own.parties)) return;
    this.#put({ node: LOCAL, version: Math.max(this.own.version + 1, Math.floor(wallMs)), parties });
  }

  /** Forgets the nodes that are no members any more. */
  keepOnly(members: ReadonlySet<string>): void {
    for (const node of this.#exchanges.keys()) if (!members.has(node)) this.#exchanges.delete(node);
    const gone = [...this.#declarations.keys()].filter((node) => node !== LOCAL && !members.has(node));
    for (const node of gone) this.#declarations.delete(node);
    if (gone.length > 0) this.#index();
  }

  /** Begins the exchanges that are due, and returns their members. `onExchanged` ends each. */
  beginExchanges(members: readonly LiveMember[], nowMs: number): string[] {
    return members.filter(({ id, startedAtMs }) => {
      const stamp = `${startedAtMs} ${this.own.version}`;
      const last = this.#exchanges.get(id);
      if (last !== undefined && (last.isOpen || (last.stamp === stamp && last.dueMs > nowMs))) return false;
      this.#exchanges.set(id, { stamp, failures: last?.failures ?? 0, dueMs: Infinity, isOpen: true });
      return true;
    }).map(({ id }) => id);
  }

  onExchanged(node: string, hasSucceeded: boolean, nowMs: number): void {
    const exchange = this.#exchanges.get(node);
    if (exchange === undefined) return;
    exchange.isOpen = false;
    if (hasSucceeded) exchange.failures = 0;
    else exchange.dueMs = nowMs + backoffMs(++exchange.failures, AGAIN_MS_FIRST, AGAIN_MS_MAX);
  }

  /** Whether an exchange is open with a member that has answered the one before. */
  get isExchanging(): boolean {
    return this.#exchanges.values().some(({ isOpen, failures }) => isOpen && failures === 0);
  }

  /** When an exchange with one of these members is to be repeated. */
  nextExchangeMs(members: readonly LiveMember[]): number {
    return Math.min(...members.map(({ id }) => this.#exchanges.get(id)?.dueMs ?? Infinity));
  }

  /** The first half of an exchange or, with `asked`, the answer to it. */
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

  /** Takes the first half of an exchange, in which the requester may speak only for itself. */
  learnFromRequester(selfId: string, requester: string, { versions, declarations }: SyncMessage): void {
    this.learn(selfId, requester, { versions, declarations: declarations.filter(({ node }) => node === requester) });
  }

  /** Takes an answer. A declaration in it of a third node makes an exchange with that node due, which corrects a false one. */
  learn(selfId: string, sender: string, { versions, declarations }: SyncMessage): void {
    for (const one of declarations) {
      if (one.node === selfId || one.node === LOCAL || !this.#isNewer(one, sender)) continue;
      this.#put(one);
      const exchange = this.#exchanges.get(one.node);
      if (one.node !== sender && exchange !== undefined) exchange.stamp = "";
    }
    // After a restore, others remember a later declaration of this node than it does.
    const remembered = versions.find(({ node }) => node === selfId)?.version ?? 0;
    if (remembered > this.own.version && remembered <= RELAYED_VERSION_MAX) {
      this.#put({ ...this.own, version: remembered + 1 });
    }
  }

  #isNewer({ node, version }: Declaration, sender: string): boolean {
    const known = this.#declarations.get(node)?.version ?? 0;
    if (node !== sender) return version > known && version <= RELAYED_VERSION_MAX;
    return version > known || (known > RELAYED_VERSION_MAX && version !== known);
  }

  #put(declaration: Declaration): void {
    this.#declarations.set(declaration.node, declaration);
    this.#index();
  }

  #index(): void {
    this.revision++;
    const parties = this.declarations.flatMap(({ node, parties }) => parties.map((party) => ({ node, party })));
    this.#byId = new Map();
    const rank = ({ isCandidate }: Party): number => (isCandidate ? 0 : 1);
    parties.sort((a, b) => rank(a.party) - rank(b.party) || a.party.sinceMs - b.party.sinceMs);
    for (const { node, party } of parties) {
      for (const [method, options] of Object.entries(this.handlesOf(party))) {
        const id = handlerId(options.on, party.service, method);
        const before = this.#byId.get(id);
        const nodes = [...new Set([...before?.nodes ?? [], node])].sort();
        const variants = [...before?.variants ?? [], { options, isCandidate: party.isCandidate === true }];
        this.#byId.set(id, { id, service: party.service, method, options, sinceMs: party.sinceMs, variants, nodes });
      }
    }
    this.#byEvent = Map.groupBy(this.handlers().sort((a, b) => (a.id < b.id ? -1 : 1)), ({ options }) => options.on);
  }
}
