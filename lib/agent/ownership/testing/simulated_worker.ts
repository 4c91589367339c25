import { MS, SECOND } from "../../../base/mod.ts";
import type { Release } from "../../../fleet/core/mod.ts";
import { ENDLESS_MS } from "../../../host/home/mod.ts";
import type { AgentRun } from "./agent_run.ts";
import { isOfKind, SERVICE } from "./releases.ts";
import type { SimulatedNode } from "./simulated_node.ts";
import { SimulatedProcess } from "./simulated_process.ts";

const START_MS_MAX = 1 * SECOND;
const DRAIN_MS_MAX = 4 * SECOND;
const CALL_MS = 250 * MS;

/**
 * A worker with its output gate, and callers that always reach it. It is the worst that the real one can be: it takes
 * calls while it drains, and lives to the last moment of its permit.
 */
export class SimulatedWorker {
  readonly process: SimulatedProcess;
  /** Whether it has taken the lock of its permit, and serves. */
  isUp = false;
  isDraining = false;
  /** When the kernel kills it, by its node's clock. */
  untilMs = 0;
  /** Whether its acknowledgement says that it has no deadline. A worker of Cell 0.2.0 never takes that back. */
  seemsEndless = false;
  readonly #isOlder: boolean;
  /** Whether the folder may have a write that no sync has covered. */
  #isDirty = true;
  /** The agent for whose sync the gate waits. */
  #asked: AgentRun | undefined;

  constructor(readonly node: SimulatedNode, readonly release: Release, readonly fence: number) {
    this.#isOlder = node.isOlder;
    this.process = new SimulatedProcess(node.world.timeline);
    this.process.after(node.world.random.integer(1, START_MS_MAX), () => this.#begin());
  }

  /** A busy worker does not see a withdrawal, and a stalled one sees no change at all. */
  onPermit(): void {
    this.process.after(0, () => {
      const { permit, clock } = this.node;
      if (!this.isUp || permit?.fence !== this.fence) return;
      if (permit.untilMs > 0 || this.untilMs === ENDLESS_MS) this.#setDeadline(Math.max(permit.untilMs, clock.nowMs));
    });
  }

  drain(): void {
    if (this.isDraining) return;
    const { random } = this.node.world;
    this.isDraining = true;
    this.process.after(random.integer(1, random.pick([CALL_MS, DRAIN_MS_MAX])), () => this.end());
  }

  end(): void {
    if (!this.process.isAlive) return;
    const { node, node: { agent } } = this;
    this.process.isAlive = false;
    node.worker = undefined;
    node.note("its worker ends");
    agent?.process.after(0, () => agent.supervisor.onExit(this));
  }

  #begin(): void {
    const { node, node: { permit, agent } } = this;
    const isPermitted = permit?.fence === this.fence && permit.untilMs > node.clock.nowMs;
    if (!isPermitted || isOfKind(this.release, "broken")) return this.end();
    this.isUp = true;
    node.note(`release ${this.release.number} is up, with fence ${this.fence}`);
    agent?.process.after(0, () => agent.supervisor.onUp(this));
    this.#setDeadline(permit.untilMs);
    this.#serve();
  }

  get #isAlone(): boolean {
    return !this.#isOlder && this.node.permit?.untilMs === ENDLESS_MS && this.node.soleFence === this.fence;
  }

  #setDeadline(untilMs: number): void {
    const { clock, world } = this.node;
    this.untilMs = untilMs;
    this.seemsEndless = untilMs === ENDLESS_MS || (this.#isOlder && this.seemsEndless);
    if (untilMs !== ENDLESS_MS) {
      world.timeline.after(clock.untilMs(untilMs), () => this.untilMs === untilMs && this.end());
    }
  }

  /** Takes a call, which may insert a row, and is answered with all rows. */
  #serve(): void {
    const { platter, agent, world, world: { invariants } } = this.node;
    this.process.after(CALL_MS, () => this.#serve());
    invariants.check(platter.state?.role !== "follower", `a worker runs on the copy of the follower ${this.node.name}`);
    // Cell promises nothing about the writes of such a release, but it has to find the earlier ones.
    if (isOfKind(this.release, "uncopied")) return invariants.onRead(this, platter.rows);
    if (this.#asked?.process.isAlive) return;
    if (world.random.withProbability(world.writeShare)) {
      platter.rows.add(world.newId());
      if (world.isBusy && !this.#isOlder) this.node.syncPermit.onCommit(platter);
      this.#isDirty = true;
    }
    if (!this.#isDirty) invariants.onRead(this, platter.rows);
    else if (this.#isAlone) {
      platter.sync();
      this.#isDirty = false;
      invariants.onWrite(this, new Set(platter.rows));
    } else if (agent !== undefined) void this.#answerWrite(agent, new Set(platter.rows));
  }

  async #answerWrite(agent: AgentRun, rows: ReadonlySet<string>): Promise<void> {
    this.#asked = agent;
    await agent.process.sleep(0);
    const isSynced = await agent.ownership.sync(SERVICE, this.fence).then(() => true, () => false);
    await this.process.sleep(0);
    if (this.#asked !== agent) return;
    this.#asked = undefined;
    this.#isDirty = !isSynced;
    if (isSynced) this.node.world.invariants.onWrite(this, rows);
  }
}
