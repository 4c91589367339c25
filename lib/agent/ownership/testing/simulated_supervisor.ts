import { backoffMs, CellError, MS, SECOND } from "../../../base/mod.ts";
import type { Ending, LocalState, Order, Release, SupervisorPort } from "../../../fleet/core/mod.ts";
import type { AgentRun } from "./agent_run.ts";
import { isOfKind, SERVICE } from "./releases.ts";
import { SimulatedWorker } from "./simulated_worker.ts";

/** An order waits until the records that caused it are on the disk. */
const ORDER_MS = 210 * MS;
const RETRY_MS_MIN = 200 * MS;
const RETRY_MS_MAX = 5 * SECOND;
/** After so many failed starts, the active release is reported as failing. */
const FAILED_STARTS_MAX = 3;

/** The service in a node's `state.db`. */
export interface Deployed {
  active: Release;
  candidate: Release | undefined;
  readonly observeMs: number;
  readonly isStopped: boolean;
  readonly createdAtMs: number;
}

/** The supervisor of one leased service: the old worker ends before the next starts, and a candidate is observed. */
export class SimulatedSupervisor implements SupervisorPort {
  isHeldBack: boolean;
  #isEnding = false;
  #failure: LocalState["failure"];
  #failedStarts = 0;
  #isBackingOff = false;

  /** Adopts the worker of the previous agent, unless it drains. */
  constructor(private readonly agent: AgentRun) {
    const { deployed, worker } = agent.node;
    this.isHeldBack = deployed !== undefined && (worker?.isDraining ?? true);
    if (worker?.isUp) agent.process.after(0, () => this.onUp(worker));
  }

  view(): LocalState | undefined {
    const { deployed, worker } = this.agent.node;
    if (deployed === undefined) return undefined;
    const { active, candidate, isStopped, createdAtMs } = deployed;
    const up = Number(worker?.isUp === true && !worker.isDraining);
    const isUp = !this.isHeldBack && candidate === undefined && (isStopped || up > 0);
    return {
      active: active.id,
      number: active.number,
      candidate: candidate?.id,
      replicas: 1,
      up,
      isUp,
      isSettled: isUp && !worker?.isDraining,
      isStopped,
      isHeldBack: this.isHeldBack,
      failure: this.#failure,
      canGoBack: false,
      hasData: this.hasData(),
      isRole: false,
      createdAtMs,
    };
  }

  names(): string[] {
    return [SERVICE];
  }

  hasData(): boolean {
    const { state, rows } = this.agent.node.platter;
    return state?.role !== "follower" && rows.size > 0;
  }

  /** Every node has every package, but an older Cell does not compare it with the settings. */
  conditionsOf(release: Release): readonly string[] | undefined {
    const { world, isOlder, member } = this.agent.node;
    if (isOlder || member.traits.machine === undefined) return undefined;
    return isOfKind(release, "uncopied") ? [] : world.conditionsOf(world.settingsOf(release));
  }

  carryOut(_service: string, { release, isStopped, observeMs }: Order, done: (trouble: undefined) => void): void {
    this.#change(done, (before) => {
      const isTried = before?.isStopped === false && !isStopped && !this.isHeldBack && before.active.id !== release.id;
      const [active, candidate] = isTried ? [before.active, release] : [release, undefined];
      this.agent.node.note(`order: ${isStopped ? "stop" : "run"} release ${release.number}`);
      return {
        active,
        candidate,
        observeMs,
        isStopped,
        createdAtMs: before?.createdAtMs ?? this.agent.node.clock.nowMs,
      };
    });
  }

  remove(_service: string, _ending: Ending, done: (trouble: undefined) => void): void {
    this.#change(done, () => undefined);
  }

  endTakeover(): void {
    throw new Error("the service was never deployed by hand");
  }

  resume(): void {
    this.isHeldBack = false;
    this.#reconcile();
  }

  /** Drains the worker, and starts no other. */
  end(): void {
    this.#isEnding = true;
    this.#reconcile();
  }

  onUp(worker: SimulatedWorker): void {
    const { node, process } = this.agent;
    if (this.#failedStarts > 0) {
      this.#failedStarts = 0;
      this.#failure = undefined;
    }
    process.after(node.deployed?.observeMs ?? 0, () => {
      if (node.worker !== worker || node.deployed?.candidate?.id !== worker.release.id) return;
      node.deployed.active = worker.release;
      node.deployed.candidate = undefined;
      this.#reconcile();
    });
    this.#reconcile();
  }

  onExit(worker: SimulatedWorker): void {
    if (!worker.isDraining) this.#onFailure({ reason: "it has crashed", isOfNode: false });
    this.#reconcile();
  }

  #change(done: (trouble: undefined) => void, next: (before: Deployed | undefined) => Deployed | undefined): void {
    const { node, process } = this.agent;
    process.after(ORDER_MS, () => {
      node.deployed = next(node.deployed);
      this.#failure = undefined;
      this.#failedStarts = 0;
      this.resume();
      done(undefined);
    });
  }

  #reconcile(): void {
    const { deployed, worker } = this.agent.node;
    const isOn = deployed?.isStopped === false && !this.isHeldBack && !this.#isEnding;
    const release = isOn ? deployed.candidate ?? deployed.active : undefined;
    if (worker?.release.id !== release?.id) worker?.drain();
    if (worker === undefined && release !== undefined && !this.#isBackingOff) this.#start(release);
    this.agent.core?.requestReconcile(SERVICE);
  }

  #start(release: Release): void {
    const { node, ownership } = this.agent;
    try {
      if (isOfKind(release, "uncopied")) ownership.beforeUncopiedStart(SERVICE);
      ownership.review(SERVICE);
      const fence = ownership.fenceOf(SERVICE);
      if (fence === undefined) throw new CellError("FAILED_PRECONDITION", "this node has no lease");
      node.worker = new SimulatedWorker(node, release, fence);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      node.note(`no start: ${error.message}`);
      this.#onFailure({ reason: "it could not be started", isOfNode: true });
    }
  }

  #onFailure(failure: LocalState["failure"]): void {
    const { node: { deployed }, process } = this.agent;
    if (deployed?.candidate !== undefined) {
      deployed.candidate = undefined;
      this.#failure = failure;
    } else if (++this.#failedStarts >= FAILED_STARTS_MAX) this.#failure = failure;
    this.#isBackingOff = true;
    process.after(backoffMs(this.#failedStarts + 1, RETRY_MS_MIN, RETRY_MS_MAX), () => {
      this.#isBackingOff = false;
      this.#reconcile();
    });
  }
}
