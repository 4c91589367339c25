import type { EventHost } from "./driver_interfaces.ts";
import type { ShardMessage } from "./peer_channel_messages.ts";

/** This node's lock state for one shard of one handler. */
export interface ShardLock {
  readonly handler: string;
  readonly shard: number;
  /** The keys of the shard's running events. `instance` names the instance that runs them. */
  readonly keys: Set<string>;
  instance: string;
  /** The number of deliveries on this node that wait for the shard. */
  wanted: number;
  /** Whether an event has started since this node last granted the shard to another node. */
  hasRun: boolean;
  /**
   * This node's requests for the lock, keyed by the node that was asked. The value is the request's number (ticket), or
   * true once that node has granted it.
   */
  readonly claims: Map<string, number | true>;
  /**
   * The other nodes' requests for the lock that this node has not granted yet. It maps each node to its request's
   * number (ticket).
   */
  readonly claimants: Map<string, number>;
}

/**
 * A distributed lock that lets a shard run on one instance at a time, even while publishers disagree about its owner.
 *
 * A node needs a grant from every other reachable node that has the handler, and keeps the grant until that node claims
 * the shard (Carvalho and Roucairol 1983). So a shard that does not move costs no messages. A node grants a claim when
 * its running events of the shard are done. If two nodes both wait, the node with the smaller id goes first. A grant
 * expires when its channel closes.
 */
export class ShardLocks {
  readonly #locks = new Map<string, Map<number, ShardLock>>();
  readonly #asked = new Set<ShardLock>();
  #ticket = 0;

  constructor(private readonly host: Pick<EventHost, "selfId" | "request" | "reply">) {}

  of(handler: string, shard: number): ShardLock {
    const locks = this.#locks.getOrInsertComputed(handler, () => new Map());
    return locks.getOrInsertComputed(shard, () => {
      const keys = new Set<string>();
      const claims = new Map();
      const claimants = new Map();
      return { handler, shard, keys, instance: "", wanted: 0, hasRun: false, claims, claimants };
    });
  }

  /**
   * Marks an event's key as running and returns true if the shard's lock allows it. Otherwise requests the lock from
   * each node in `contenders` that has not been asked yet.
   */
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

  /**
   * Grants other nodes' requests for the shard locks that this node can give up now. Returns true if a local delivery
   * waits for one of those shards, and so must request the lock again.
   */
  grant(): boolean {
    let isWanted = false;
    for (const lock of this.#asked) {
      if (lock.keys.size > 0) continue;
      const hasPrecedence = lock.wanted > 0 && !lock.hasRun;
      for (const [node, ticket] of lock.claimants) {
        if (hasPrecedence && this.host.selfId() < node) continue;
        lock.claimants.delete(node);
        // Forget this node's own claim to the node that now gets the shard. A grant from that node may still be in
        // flight, but it predates that node's claim and must be ignored.
        lock.claims.delete(node);
        lock.hasRun = false;
        isWanted ||= lock.wanted > 0;
        this.host.reply(node, { kind: "grant", ticket, handler: lock.handler, shard: lock.shard });
      }
      if (lock.claimants.size === 0) this.#asked.delete(lock);
    }
    return isWanted;
  }

  /** Drops the grants from a node after the channel to it has closed. */
  forgetGrants(node: string): void {
    for (const locks of this.#locks.values()) for (const lock of locks.values()) lock.claims.delete(node);
  }

  /** Drops a node's pending claims after its channel has closed. */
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
