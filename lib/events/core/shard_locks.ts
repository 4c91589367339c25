import type { EventHost } from "./driver_interfaces.ts";
import type { ShardMessage } from "./peer_channel_messages.ts";

/** One shard of one handler on this node. */
export interface ShardLock {
  readonly handler: string;
  readonly shard: number;
  /** The keys that run, and the instance that runs them. */
  readonly keys: Set<string>;
  instance: string;
  /** Deliveries that wait on this node. */
  wanted: number;
  /** An event has started since this node last gave the shard away. */
  hasRun: boolean;
  /** By node: the ticket of this node's claim, or true once that node has granted it. */
  readonly claims: Map<string, number | true>;
  /** By node: the ticket of its claim that waits here. */
  readonly claimants: Map<string, number>;
}

/**
 * Lets a shard run on one instance at a time, also while publishers disagree about its owner.
 *
 * A node needs a grant from every other reachable node of the handler, and keeps it until that node claims the shard (Carvalho and
 * Roucairol 1983). So a shard that stays costs no message. A node grants when its running events of the shard are done. Of two
 * nodes that both wait, the one with the smaller id goes first. A grant ends with the channel that brought it.
 */
export class ShardLocks {
  readonly #locks = new Map<string, Map<number, ShardLock>>();
  readonly #asked = new Set<ShardLock>();
  #ticket = 0;

  constructor(private readonly host: Pick<EventHost, "selfId" | "request" | "reply">) {}

  of(handler: string, shard: number): ShardLock {
    let locks = this.#locks.get(handler);
    if (locks === undefined) this.#locks.set(handler, locks = new Map());
    let lock = locks.get(shard);
    if (lock === undefined) {
      const [keys, claims, claimants] = [new Set<string>(), new Map(), new Map()];
      locks.set(shard, lock = { handler, shard, keys, instance: "", wanted: 0, hasRun: false, claims, claimants });
    }
    return lock;
  }

  /** Marks a key as running if it may. Otherwise claims the shard from the `contenders` that have not been asked. */
  enter(lock: ShardLock, key: string, instance: string, contenders: readonly string[]): boolean {
    let isGranted = true;
    for (const node of contenders) {
      if (lock.claims.get(node) === true) continue;
      isGranted = false;
      if (lock.claims.has(node)) continue;
      lock.claims.set(node, ++this.#ticket);
      this.host.request(node, { kind: "claim", ticket: this.#ticket, handler: lock.handler, shard: lock.shard });
    }
    if (!isGranted || (lock.hasRun && lock.claimants.size > 0)) return false;
    if (lock.keys.has(key) || (lock.keys.size > 0 && lock.instance !== instance)) return false;
    lock.keys.add(key);
    lock.instance = instance;
    lock.hasRun = true;
    return true;
  }

  onClaim(node: string, { handler, shard, ticket }: ShardMessage<"claim">): void {
    const lock = this.of(handler, shard);
    lock.claimants.set(node, ticket);
    this.#asked.add(lock);
  }

  onGrant(node: string, { handler, shard, ticket }: ShardMessage<"grant">): void {
    const claims = this.#locks.get(handler)?.get(shard)?.claims;
    if (claims?.get(node) === ticket) claims.set(node, true);
  }

  /** Grants the claims that need not wait. True if a waiting delivery has to claim its shard back. */
  grant(): boolean {
    let isWanted = false;
    for (const lock of this.#asked) {
      if (lock.keys.size > 0) continue;
      const hasPrecedence = lock.wanted > 0 && !lock.hasRun;
      for (const [node, ticket] of lock.claimants) {
        if (hasPrecedence && this.host.selfId() < node) continue;
        lock.claimants.delete(node);
        // A grant of that node may be on its way. It is older than its claim, and must not count.
        lock.claims.delete(node);
        lock.hasRun = false;
        isWanted ||= lock.wanted > 0;
        this.host.reply(node, { kind: "grant", ticket, handler: lock.handler, shard: lock.shard });
      }
      if (lock.claimants.size === 0) this.#asked.delete(lock);
    }
    return isWanted;
  }

  /** The channel to a node has ended. */
  forgetGrants(node: string): void {
    for (const locks of this.#locks.values()) for (const lock of locks.values()) lock.claims.delete(node);
  }

  /** The channel from a node has ended. */
  forgetClaimant(node: string): void {
    for (const lock of this.#asked) lock.claimants.delete(node);
  }

  /** Forgets the unused locks of handlers for which `isKept` is false. */
  prune(isKept: (handler: string) => boolean): void {
    for (const [handler, locks] of this.#locks) {
      if (isKept(handler)) continue;
      const isUsed = locks.values().some((lock) => lock.keys.size + lock.wanted + lock.claimants.size > 0);
      if (!isUsed) this.#locks.delete(handler);
    }
  }
}
