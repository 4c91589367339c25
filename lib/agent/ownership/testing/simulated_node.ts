import type { SimulatedClock } from "../../../base/sim/mod.ts";
import type { SimulatedAgent } from "../../../fleet/core/testing/simulated_agent.ts";
import type { PermitSlot } from "../../../fleet/exactly_one/lease_renewer.ts";
import { MachineLease } from "../../../fleet/exactly_one/machine_lease.ts";
import { Platter } from "../../../data/replication/testing/simulated_disk.ts";
import { SimulatedSyncPermit } from "../../../data/replication/testing/simulated_sync_permit.ts";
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
  readonly syncPermit: SimulatedSyncPermit = new SimulatedSyncPermit(() => this.clock.nowMs);
  /** See `LoneFences`. */
  readonly loneFences = new Map<string, number>();
  readonly machineLease = new MachineLease(undefined, () => {});
  deployed: Deployed | undefined;
  permit: Permit | undefined;
  /** See `PermitFile.setSoleCopy`. */
  soleFence: number | undefined;
  /** Whether its next agent and worker are those of Cell 0.2.0. */
  isOlder = false;
  /** Whether `cell restore` has brought its files. */
  isRestored = false;
  worker: SimulatedWorker | undefined;
  agent: AgentRun | undefined;

  /** `member` runs the node's gossip and its `FleetCore`. */
  constructor(readonly world: World, readonly member: SimulatedAgent) {
    this.name = member.name;
    this.clock = member.gossip.machine.clock;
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
    this.syncPermit.onAgentExit();
    this.member.crash();
  }

  stallAgent(durationMs: number): void {
    this.agent?.process.stall(durationMs);
    this.member.gossip.machine.stall(durationMs);
  }

  cutPower(): void {
    this.killAgent();
    this.worker?.end();
    this.platter.cutPower();
  }

  /** `cell data takeover --from` this node. */
  takeOver(): void {
    const { world } = this;
    const states = world.nodes.filter((node) => node.agent && world.passes(this, node) && world.passes(node, this))
      .flatMap(({ platter }) => platter.state ?? []);
    const highest = (field: "epoch" | "fence"): number => Math.max(0, ...states.map((state) => state[field]));
    world.invariants.hasTakeover = true;
    this.agent!.replica().takeOver({ epoch: highest("epoch"), fence: highest("fence") })
      .catch((error: Error) => this.note(`no takeover: ${error.message}`));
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
    this.permit = permit;
    this.worker?.onPermit();
  }

  isBounded(): boolean {
    return !this.worker?.seemsEndless ||
      this.world.options.mistake === "the agent does not wait for the worker's deadline";
  }

  mayShorten(): boolean {
    return this.worker?.isUp === true && !this.isOlder;
  }

  setSoleCopy(fence: number | undefined): void {
    if (fence !== undefined || this.world.options.mistake !== "the worker stays alone") this.soleFence = fence;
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
