import { LeaseRenewer, type StoreRequest } from "../../../fleet/exactly_one/lease_renewer.ts";
import type { Exemption, LeaseState } from "../../../fleet/core/mod.ts";
import type { ServiceLeases } from "../ports.ts";
import type { AgentRun } from "./agent_run.ts";
import { SERVICE } from "./releases.ts";

/** Drives the real `LeaseRenewer` as `LeaseManager` does, on the timeline. */
export class SimulatedLeases implements ServiceLeases {
  readonly #renewer: LeaseRenewer;
  /** Counts the timers. Only the latest one fires. */
  #timers = 0;
  #told = "";

  constructor(private readonly agent: AgentRun) {
    this.#renewer = new LeaseRenewer(agent.node, agent.node.inheritPermit());
    this.#schedule(0);
  }

  want(_service: string, isWanted: boolean): void {
    if (this.#renewer.isWanted === isWanted) return;
    this.#renewer.isWanted = isWanted;
    this.#schedule(0);
  }

  exempt(_service: string, exemption: Exemption | undefined): void {
    if (this.#renewer.exempt(exemption, this.agent.node.clock.nowMs)) this.#schedule(0);
  }

  leaseState(): LeaseState {
    return this.#renewer.stateAt(this.agent.node.clock.nowMs);
  }

  fenceOf(): number | undefined {
    return this.#renewer.fenceAt(this.agent.node.clock.nowMs);
  }

  isIdle(): boolean {
    return this.#renewer.isOver;
  }

  problem(): string | undefined {
    const { isWanted, failure, otherOwner } = this.#renewer;
    return isWanted && this.fenceOf() === undefined ? failure ?? otherOwner : undefined;
  }

  #schedule(inMs: number): void {
    const timer = ++this.#timers;
    if (inMs !== Infinity) this.agent.process.after(inMs, () => timer === this.#timers && this.#step());
  }

  #step(): void {
    const { node, node: { clock }, ownership } = this.agent;
    this.#renewer.askedMs = node.machineLease.lengthOf(
      ownership.askedLease(SERVICE),
      this.#renewer.isExempt,
      clock.nowMs,
    );
    const request = this.#renewer.next(clock.nowMs);
    if (request !== undefined) void this.#send(request);
    this.#schedule(clock.untilMs(this.#renewer.nextAtMs(clock.nowMs)));
    const state = `${this.fenceOf() ?? this.problem() ?? ""}`;
    if (state === this.#told) return;
    node.note(`lease: ${this.#told = state}`);
    ownership.onLeaseChange(SERVICE);
  }

  async #send(request: StoreRequest): Promise<void> {
    const { node } = this.agent;
    const reply = await this.agent.askStore((store) => store.answer(node.name, request)).catch(() => ({
      failure: "no answer",
    }));
    node.machineLease.onStall(this.#renewer.onReply(reply, node.clock.nowMs), node.clock.nowMs);
    this.#step();
  }
}
