import { LEASE_MS, SECOND } from "../../../base/mod.ts";
import { OWNER_SHARE } from "../../../store/kv/mod.ts";
import type { Permit } from "../../../host/home/mod.ts";
import type { Random, SimulatedClock, Timeline } from "../../../base/sim/mod.ts";
import { LeaseRenewer, type PermitSlot, type StoreReply, type StoreRequest } from "../lease_renewer.ts";

/** A worker gives its calls so long. */
const DRAIN_MS_MAX = 8 * SECOND;
const START_MS_MAX = 1 * SECOND;

/** A fault that is built in on purpose, to show that the simulation finds it. */
export type Mistake =
  | "worker waits for its agent"
  | "permit lasts the whole lease"
  | "lease is given back before the worker ends"
  | "permit follows the setting";

/** The world around a `SimulatedNode`. */
export interface SimulationContext {
  readonly timeline: Timeline;
  readonly chance: Random;
  readonly mistake: Mistake | undefined;
  /** The service's `failover_after`. */
  readonly leaseMs: number;
  ask(node: string, request: StoreRequest, done: (reply: StoreReply) => void): void;
  /** Throws if another worker lives, or the fence is too low. */
  onWorker(simulated: SimulatedNode, fence: number): void;
}

/**
 * A node with an agent, a permit file and at most one worker. The worker is the worst that the real one can be: it hears
 * nothing from a dead agent, and lives to the last moment of its permit.
 */
export class SimulatedNode implements PermitSlot {
  #renewer: LeaseRenewer | undefined;
  #isWanted = false;
  #file: Permit | undefined;
  #worker: { readonly fence: number; untilMs: number; endsAt: number } | undefined;
  #stalledUntil = 0;
  #armedAt = Infinity;

  constructor(
    readonly name: string,
    private readonly clock: SimulatedClock,
    private readonly context: SimulationContext,
  ) {
    this.startAgent();
  }

  get hasWorker(): boolean {
    const worker = this.#worker;
    if (worker === undefined || this.context.timeline.now >= worker.endsAt) return false;
    return this.clock.nowMs < worker.untilMs || this.context.mistake === "worker waits for its agent";
  }

  want(isWanted: boolean): void {
    this.#isWanted = isWanted;
    this.#step();
  }

  startAgent(): void {
    if (this.#renewer !== undefined) return;
    if (!this.hasWorker && this.#file?.untilMs !== 0) this.#file = undefined;
    this.#renewer = new LeaseRenewer(this, this.#file);
    this.#step();
  }

  killAgent(): void {
    this.#renewer = undefined;
  }

  killWorker(): void {
    this.#worker = undefined;
  }

  stallAgent(durationMs: number): void {
    this.#stalledUntil = this.context.timeline.now + durationMs;
  }

  write(permit: Permit): void {
    const isTooLong = this.context.mistake === "permit lasts the whole lease" && permit.untilMs > 0;
    this.#file = isTooLong ? { ...permit, untilMs: permit.untilMs + 3 * SECOND } : permit;
    if (this.context.mistake === "permit follows the setting" && permit.untilMs > 0) {
      const surplusMs = OWNER_SHARE * (this.context.leaseMs - (permit.leaseMs ?? LEASE_MS));
      this.#file = { ...permit, untilMs: permit.untilMs + surplusMs };
    }
    // A worker that is blocked does not see an earlier deadline: its timer stays as it was.
    if (this.hasWorker && this.#worker!.fence === permit.fence && permit.untilMs > 0) {
      this.#worker!.untilMs = Math.max(this.#worker!.untilMs, this.#file.untilMs);
    }
  }

  isBounded(): boolean {
    return true;
  }

  mayShorten(): boolean {
    return this.hasWorker;
  }

  /** Its service has no data. */
  setSoleCopy(): void {}

  vacate(): boolean {
    if (this.hasWorker && this.context.mistake !== "lease is given back before the worker ends") return false;
    this.#file &&= { ...this.#file, untilMs: 0 };
    return true;
  }

  clear(): void {
    if (!this.hasWorker) this.#file = undefined;
  }

  #step(): void {
    const renewer = this.#renewer;
    const { timeline } = this.context;
    if (renewer === undefined) return;
    if (timeline.now < this.#stalledUntil) return this.#arm(this.#stalledUntil - timeline.now);
    renewer.isWanted = this.#isWanted;
    renewer.askedMs = this.context.leaseMs;
    const request = renewer.next(this.clock.nowMs);
    if (request !== undefined) this.context.ask(this.name, request, (reply) => this.#hear(renewer, reply));
    this.#supervise(renewer.fenceAt(this.clock.nowMs));
    const nextAtMs = renewer.nextAtMs(this.clock.nowMs);
    if (nextAtMs !== Infinity) this.#arm(this.clock.untilMs(nextAtMs));
  }

  #hear(renewer: LeaseRenewer, reply: StoreReply): void {
    const { timeline } = this.context;
    if (renewer !== this.#renewer) return;
    if (timeline.now < this.#stalledUntil) {
      return timeline.after(this.#stalledUntil - timeline.now, () => this.#hear(renewer, reply));
    }
    renewer.onReply(reply, this.clock.nowMs);
    this.#step();
  }

  #supervise(fence: number | undefined): void {
    const { timeline, chance } = this.context;
    if (!this.hasWorker) {
      if (fence !== undefined) timeline.after(chance.next() * START_MS_MAX, () => this.#begin(fence));
    } else if (fence !== this.#worker!.fence && this.#worker!.endsAt === Infinity) {
      this.#worker!.endsAt = timeline.now + chance.next() * DRAIN_MS_MAX;
    }
  }

  /** A process that was started a while ago takes the lock and reads the permit. */
  #begin(fence: number): void {
    const permit = this.#file;
    if (this.hasWorker || permit?.fence !== fence || permit.untilMs <= this.clock.nowMs) return;
    this.context.onWorker(this, fence);
    this.#worker = { fence, untilMs: permit.untilMs, endsAt: Infinity };
  }

  #arm(inMs: number): void {
    const { timeline } = this.context;
    const at = timeline.now + inMs;
    if (at >= this.#armedAt) return;
    this.#armedAt = at;
    timeline.after(inMs, () => {
      if (this.#armedAt !== at) return;
      this.#armedAt = Infinity;
      this.#step();
    });
  }
}
