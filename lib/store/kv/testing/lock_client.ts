import { enterQueue, type KeyValueStore, lockKey, positionInQueue } from "../mod.ts";
import type { RetryingClient } from "./retrying_client.ts";
import type { SimulatedLeaseExpirers } from "./simulated_lease_expirers.ts";

const PREFIX = "lock/";
const TTL_MS = 1_000;
/** In storms, clocks run half as fast again as they should. */
const RELIANCE = 0.6;
const PAUSE_MS_MAX = 60;

/** The lock as those see it that were let in: one at a time, each with a higher fence. */
export class LockRecord {
  /** How often somebody was let in. */
  entered = 0;
  #fence = 0;
  #owner: LockClient | undefined;
  #untilMs = -Infinity;

  /** A client is sure that it has the lock until then. */
  hold(client: LockClient, fence: number, nowMs: number, untilMs: number): void {
    if (this.#owner !== client) {
      if (this.#untilMs > nowMs) throw new Error(`lease exclusivity: two clients have the lock, with fence ${fence}`);
      if (fence <= this.#fence) throw new Error(`lease exclusivity: fence ${fence} comes after ${this.#fence}`);
      this.entered++;
    }
    this.#owner = client;
    this.#fence = fence;
    this.#untilMs = untilMs;
  }

  release(client: LockClient): void {
    if (this.#owner === client) this.#untilMs = -Infinity;
  }
}

/** Wants a lock again and again; sometimes it leaves without a word, and its lease has to end by itself. */
export class LockClient {
  constructor(
    private readonly client: RetryingClient,
    private readonly expirers: SimulatedLeaseExpirers,
    private readonly record: LockRecord,
  ) {
    this.#begin();
  }

  #begin(): void {
    this.client.command({ caller: "client", action: { kind: "grant_lease", ttlMs: TTL_MS } }, (answer) => {
      if (answer.kind !== "lease") throw new Error(`no lease: ${JSON.stringify(answer)}`);
      const { lease } = answer;
      const action = enterQueue(PREFIX, lease, new Uint8Array(0));
      this.client.command({ caller: "client", action }, (answer) => {
        if (answer.kind === "transaction") this.#wait(lease);
        else this.#begin();
      });
    });
  }

  /** Keeps the lease alive and looks at the queue, until it was let in and has had enough, or is no longer there. */
  #wait(lease: number): void {
    const { timeline, chance, leader, ids } = this.client.group;
    const sentAtMs = timeline.now;
    let isAnswered = false;
    this.expirers.keepAlive(leader?.id ?? chance.pick(ids), lease, (store) => {
      if (isAnswered) return;
      isAnswered = true;
      this.#checkQueue(store, lease, sentAtMs + RELIANCE * TTL_MS);
    });
    timeline.after(PAUSE_MS_MAX * (1 + chance.next()), () => {
      if (isAnswered) return;
      isAnswered = true;
      this.client.read((store) => this.#isThere(store, lease) ? this.#wait(lease) : this.#begin());
    });
  }

  #isThere(store: KeyValueStore, lease: number): boolean {
    return positionInQueue(store.range("client", { prefix: PREFIX }), lockKey(PREFIX, lease)) !== undefined;
  }

  #checkQueue(store: KeyValueStore, lease: number, untilMs: number): void {
    const { timeline, chance } = this.client.group;
    const position = positionInQueue(store.range("client", { prefix: PREFIX }), lockKey(PREFIX, lease));
    if (position === undefined) return this.#begin();
    const isOwner = position.waitsFor === undefined && timeline.now < untilMs;
    if (isOwner) this.record.hold(this, position.fence, timeline.now, untilMs);
    timeline.after(chance.next() * PAUSE_MS_MAX, () => {
      if (!isOwner || chance.withProbability(0.5)) return this.#wait(lease);
      // It may also forget that it has the lock, and believe until the end of its time that it does.
      if (chance.withProbability(0.2)) return this.#begin();
      this.record.release(this);
      this.client.command({ caller: "client", action: { kind: "end_leases", leases: [lease] } }, () => this.#begin());
    });
  }
}
