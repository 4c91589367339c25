import type { SimulatedClock } from "../../../base/sim/mod.ts";
import type { SimulatedAgent } from "../../../cluster/fleet/core/testing/simulated_agent.ts";
import type { PermitSlot } from "../../../cluster/fleet/exactly_one/lease_renewer.ts";
import { Platter } from "../../../data/replication/testing/simulated_disk.ts";
import type { Permit } from "../../../host/home/mod.ts";
import { AgentRun } from "./agent_run.ts";
import type { Deployed } from "./simulated_supervisor.ts";
import type { SimulatedWorker } from "./simulated_worker.ts";
import type { World } from "./world.ts";

/** A machine, with all that outlives an agent: the disk, the permit file and the worker. */
export class SimulatedNode implements PermitSlot {
  readonly name: string;
  readonly clock: SimulatedClock;
  readonly platter = new Platter();
  deployed: Deployed | undefined;
  permit: Permit | undefined;
  worker: SimulatedWorker | undefined;
  agent: AgentRun | undefined;

  /** `member` runs the node's gossip and its `FleetCore`. */
  constructor(readonly world: World, readonly member: SimulatedAgent) {
    [this.name, this.clock] = [member.name, member.gossip.machine.clock];
  }

  /** Whether its agent takes a command now. */
  get isReady(): boolean {
    return this.agent?.core?.spreader.isListening === false && !this.agent.process.isStalled;
  }

  /** Starts an agent, in place of the one that ran. */
  startAgent(): void {
    this.killAgent();
    this.agent = new AgentRun(this);
  }

  killAgent(): void {
    if (this.agent !== undefined) this.agent.process.isAlive = false;
    this.agent = undefined;
    this.member.crash();
  }

  stallAgent(durationMs: number): void {
    this.agent?.process.stall(durationMs);
    this.member.gossip.machine.stall(durationMs);
  }

  cutPower(): void {
    this.killAgent();
    this.worker?.end();
    this.platter.rows = new Set(this.platter.synced);
  }

  note(line: string): void {
    this.world.note(`${this.name}: ${line}`);
  }

  /** See `WorkerPermitFile.inherit`. */
  inheritPermit(): Permit | undefined {
    if (this.permit?.untilMs !== 0) this.clear();
    return this.permit;
  }

  write(permit: Permit): void {
    const { worker } = this;
    this.permit = permit;
    // A busy worker does not see a withdrawal, and a stalled one sees no renewal.
    if (worker?.fence === permit.fence && permit.untilMs > 0) {
      worker.process.after(0, () => worker.untilMs = Math.max(worker.untilMs, permit.untilMs));
    }
  }

  vacate(): boolean {
    if (this.worker?.isUp) return false;
    this.permit &&= { ...this.permit, untilMs: 0 };
    return true;
  }

  clear(): void {
    if (!this.worker?.isUp) this.permit = undefined;
  }
}
