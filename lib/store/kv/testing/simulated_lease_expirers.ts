import { encodeCommand, type KeyValueStore, LeaseClock } from "../mod.ts";
import type { RetryingClient, StoreMember } from "./retrying_client.ts";

/** The part of the leases that drivers have: each runs a `LeaseClock` while its member leads, and for one term. */
export class SimulatedLeaseExpirers {
  readonly #clocks = new WeakMap<StoreMember, { readonly term: number; readonly clock: LeaseClock }>();
  #isOver = false;

  constructor(private readonly client: RetryingClient, private readonly tickMs = 25) {
    this.#tick();
  }

  stop(): void {
    this.#isOver = true;
  }

  /** Asks a member to keep a lease alive; `done` gets the store if it does. Otherwise nothing may happen. */
  keepAlive(to: string, lease: number, done: (store: KeyValueStore) => void): void {
    this.client.on(to, (member, nowMs) => {
      if (this.#clockOf(member, nowMs)?.keepAlive(lease, nowMs) === undefined) return;
      // The leader has to prove that it led after the keep-alive came.
      member.read((machine) => {
        if (machine?.store.lease(lease) !== undefined) done(machine.store);
      });
    });
  }

  #clockOf(member: StoreMember, nowMs: number): LeaseClock | undefined {
    if (!member.raft.isLeader) return undefined;
    const { term } = member.raft;
    const known = this.#clocks.get(member);
    if (known?.term === term) return known.clock;
    const clock = new LeaseClock(member.machine.store.leases, nowMs, member.raft.unledSinceMs);
    this.#clocks.set(member, { term, clock });
    return clock;
  }

  #tick(): void {
    const { timeline, ids } = this.client.group;
    if (this.#isOver) return;
    timeline.after(this.tickMs, () => this.#tick());
    for (const id of ids) {
      this.client.on(id, (member, nowMs) => {
        const leases = this.#clockOf(member, nowMs)?.takeExpired(nowMs) ?? [];
        if (leases.length === 0) return;
        member.propose(encodeCommand({ caller: "", action: { kind: "end_leases", leases } }), () => {});
      });
    }
  }
}
