import type {
  AgentApi,
  CatalogInstance,
  DeployAnswer,
  DeployRequest,
  FleetApi,
  KeepRequest,
  KeptService,
  NodeChange,
  Progress,
  ScaledDeployRequest,
} from "../../../service/agent_api/mod.ts";
import { CellError, notStartedError, toCellError } from "../../../base/mod.ts";
import { serviceAway } from "../../../rpc/routing/mod.ts";
import {
  type Absence,
  type DesiredStateEditor,
  type Fleet,
  type FleetService,
  isStoppedOn,
  started,
} from "../../../fleet/mod.ts";
import type { Cluster } from "../../../cluster/mod.ts";
import { stoppedError } from "../../supervisor/mod.ts";
import type { FailoverWait } from "./failover_wait.ts";
import { assertStageReaches } from "../../../service/mod.ts";

const ROUTED = ["deploy", "scale", "stop", "restart", "remove", "follow", "activate"] as const;
type Routed = Pick<AgentApi, typeof ROUTED[number]>;

/** The dependencies of `LocalCommandRedirect`: the handlers for this node and for the cluster. */
export interface LocalCommandRedirectOptions {
  readonly node: Routed;
  readonly others: Pick<Cluster, "lookup" | "assertRunning">;
  readonly failover: FailoverWait;
  readonly fleet: Fleet;
  readonly editor: DesiredStateEditor;
  readonly service: FleetService;
  isHeldBack(service: string): boolean;
  /** Whether a service is deployed on this node. */
  isHere(service: string): boolean;
  /** Whether a service of this node needs a lease that the node does not have. */
  lacksLease(service: string): boolean;
  /** Called after a deploy to this node alone, which the cluster may adopt. */
  onOwnService(): void;
}

/**
 * Redirects the agent's single-node methods, such as `scale`, to the cluster when they name a service that the cluster
 * has. The cluster would revert a local change at once, so even old scripts must act on the
 * cluster.
 */
export class LocalCommandRedirect
  implements Routed, Pick<AgentApi, "deployCanary" | "deployScaled">, Pick<FleetApi, "changeOn"> {
  /** The RPC methods for which this class replaces the single-node handlers of `options.node`. */
  readonly overrides = ROUTED;

  constructor(private readonly options: LocalCommandRedirectOptions) {}

  async deploy(request: KeepRequest): Promise<DeployAnswer> {
    const { node, fleet, editor, onOwnService } = this.options;
    if (await this.#isKept(request.service)) {
      const { service, release, action, species } = await editor.keep(request);
      return { service, release, action, species };
    }
    return await node.deploy(await editor.confined(request)).finally(() => {
      fleet.requestReconcile(request.service);
      onOwnService();
    });
  }

  deployCanary(request: DeployRequest, share: number): Promise<DeployAnswer> {
    return this.deployScaled(request, share);
  }

  deployScaled(request: ScaledDeployRequest, canary?: number): Promise<DeployAnswer> {
    return this.deploy({ ...request, ...canary !== undefined && { canary } });
  }

  async scale(service: string, replicas: number): Promise<void> {
    const { node, fleet, editor, isHere } = this.options;
    if (!await this.#isKept(service)) return await node.scale(service, replicas);
    const wasZero = fleet.desiredState(service)?.size.keep === 0;
    await editor.scale(service, replicas);
    // The records have not changed, so no order ends an instance that a call has woken.
    if (replicas === 0 && wasZero && isHere(service)) await node.scale(service, 0);
  }

  async stop(service: string): Promise<void> {
    if (!await this.#isKept(service)) return await this.options.node.stop(service);
    await this.options.editor.resize(service, (before) => ({ ...started(before), isStopped: true }));
  }

  async restart(service: string): Promise<void> {
    if (!await this.#isKept(service)) return await this.options.node.restart(service);
    await this.options.editor.resize(service, (before) => ({ ...started(before), restarts: before.restarts + 1 }));
  }

  async changeOn(service: string, id: string, change: NodeChange): Promise<void> {
    const { node, fleet, editor } = this.options;
    const size = fleet.desiredState(service)?.size;
    const wasRunning = id === fleet.view?.self.id && size !== undefined && !isStoppedOn(size, id);
    await editor.changeOn(service, id, change);
    if (change === "restart" && wasRunning) await node.restart(service);
  }

  async remove(service: string, species?: string): Promise<void> {
    if (!await this.#isKept(service)) return await this.#removeHere(service, species);
    const { editor } = this.options;
    await (species === undefined ? editor.remove(service) : editor.removeSpecies(service, species));
    await Array.fromAsync(this.options.service.followKept(service));
  }

  async *follow(service: string): AsyncGenerator<Progress, void, void> {
    if (!await this.#isKept(service)) return yield* this.options.node.follow(service);
    let wasRollingOut = false;
    for await (const { service: kept, isSettled } of this.options.service.followKept(service)) {
      if (kept !== null && isSettled) assertArrived(kept, wasRollingOut);
      wasRollingOut ||= kept?.isRollingOut === true;
      yield { phase: isSettled ? "settled" : "starting", up: kept?.up ?? 0, wanted: kept?.wanted ?? 0, message: "" };
    }
  }

  /** Wakes a service. On a starting node it first waits until the current release is known. */
  async activate(service: string): Promise<{ instances: number }> {
    const { node, fleet, failover, isHeldBack, lacksLease } = this.options;
    await fleet.until(() => !isHeldBack(service));
    await this.#untilFailedOver(service);
    if (!failover.isAway(service)) {
      return await node.activate(service).catch(async (thrown: unknown) => {
        const { code, message } = toCellError(thrown);
        if (code === "NOT_FOUND") throw await this.#absenceError(service) ?? thrown;
        // The lease has ended during the call. Once the service has stopped here, a retry waits for the failover.
        const isFailingOver = lacksLease(service) && fleet.plan(service)?.size.isStopped === false;
        throw code === "FAILED_PRECONDITION" && isFailingOver ? notStartedError("UNAVAILABLE", message) : thrown;
      });
    }
    const absence = fleet.view?.absenceOf(service);
    if (absence?.isAway) throw this.#errorOf(service, absence);
    throw notStartedError("UNAVAILABLE", `the one instance of ${service} runs on another node`);
  }

  /**
   * Returns a service's instances, waiting for a failover if necessary. For a service that is stopped or that another
   * node has, it throws instead of returning an empty list, which callers read as "does not exist".
   */
  async lookup(service: string): Promise<CatalogInstance[]> {
    assertStageReaches(service);
    const { fleet, others, isHere } = this.options;
    await this.#untilFailedOver(service);
    const instances = await others.lookup(service).catch((error: unknown) => {
      // For a stopped service, replace the lookup's error: it advises `--on`, which is refused for services with
      // placement.
      throw this.#stoppedError(service) ?? error;
    });
    if (instances.length > 0 || isHere(service)) return instances;
    await fleet.loaded();
    const stopped = this.#stoppedError(service);
    if (stopped !== undefined) throw stopped;
    const absence = fleet.view?.absenceOf(service);
    if (absence !== undefined) throw this.#errorOf(service, absence);
    return instances;
  }

  async #untilFailedOver(service: string): Promise<void> {
    await this.options.failover.untilRunning(service).catch((error: unknown) => {
      this.#assertSeesOthers(service);
      throw error;
    });
  }

  /** Makes the caller retry if the other nodes only seem to be gone, because a restart has turned the network off. */
  #assertSeesOthers(service: string): void {
    this.options.others.assertRunning(`looking for ${service}`);
  }

  /**
   * Removes a service from this node. If its first cluster-wide deploy was rolled back, the cluster lists the service
   * until it is removed from the last node that has it.
   */
  async #removeHere(service: string, species: string | undefined): Promise<void> {
    const { fleet, node, editor, isHere } = this.options;
    const { view } = fleet;
    const plan = species === undefined ? view?.services.current(service) : undefined;
    const isLast = plan?.releases.length === 0 &&
      view?.report(plan).service.byHand.every((name) => name === view.self.name);
    if (!isLast || isHere(service)) await node.remove(service, species);
    fleet.requestReconcile(service);
    if (isLast) await editor.remove(service);
  }

  /**
   * Returns the error for a service that only other nodes have and that has no reachable instance. Returns undefined if
   * `lookup` finds an instance or fails, because the client calls `lookup` too and prefers its result to NOT_FOUND.
   */
  async #absenceError(service: string): Promise<CellError | undefined> {
    const { fleet, others } = this.options;
    const absenceNow = () => fleet.view?.absenceOf(service);
    await fleet.loaded();
    if (absenceNow() === undefined) return undefined;
    const isAnswered = await others.lookup(service).then((instances) => instances.length > 0, () => true);
    const absence = isAnswered ? undefined : absenceNow();
    return absence && this.#errorOf(service, absence);
  }

  /**
   * Returns the error for a service without a reachable instance. Callers keep retrying it while an instance starts,
   * and while this node has just started and not heard from the other nodes. Throws while the agent restarts.
   */
  #errorOf(service: string, { message, isAway }: Absence): CellError {
    this.#assertSeesOthers(service);
    if (isAway && !this.options.fleet.view?.isListening) return serviceAway(message);
    return notStartedError("UNAVAILABLE", message);
  }

  /** Returns the error for a service if it is stopped. */
  #stoppedError(service: string): CellError | undefined {
    const { fleet } = this.options;
    if (!fleet.plan(service)?.size.isStopped) return undefined;
    const error = stoppedError(service);
    // A node that has just started may have missed a restart of the service, so its callers retry.
    return fleet.view?.isListening ? notStartedError("UNAVAILABLE", error.message) : error;
  }

  #isKept(service: string): Promise<boolean> {
    return this.options.fleet.isKept(service);
  }
}

/** Throws ABORTED if a cluster-wide deploy was rolled back or failed on a node, as `follow` does for a single node. */
function assertArrived({ name, undone, holders, problems }: KeptService, wasRollingOut: boolean): void {
  if (undone !== null && wasRollingOut) {
    const why = `It failed on ${undone.node}: ${undone.reason}. Its log: cell logs ${undone.node}/${name}`;
    throw new CellError("ABORTED", `${name}: release ${undone.release} was undone on all nodes. ${why}`);
  }
  if (holders.every(({ state }) => state !== "failed" && state !== "skipped")) return;
  throw new CellError("ABORTED", `${name}: ${problems.join("; ")}`);
}
