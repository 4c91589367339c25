import { orElse, SECOND, sum } from "../../base/mod.ts";
import { nodesWithWantedData, type Plan } from "../../fleet/mod.ts";
import { nodeFile, readNodeWeight } from "../../host/home/mod.ts";
import type { CallsByNode } from "../../service/agent_api/mod.ts";
import { IDLE_MS_DEFAULT } from "../deployed/mod.ts";
import { type Member, NearController, NearPlanner, type NearRecord, shortId } from "./core/mod.ts";
import type { NodeDistances } from "./node_distances.ts";

/** `weight` in `node.toml` is read again after this time. */
const WEIGHT_MS = 20 * SECOND;

/** The inputs of `NearReplicas.tick` other than the placement. */
export interface NearFacts {
  readonly nearMs: number;
  /** The service's `max_replicas`. */
  readonly max: number;
  readonly members: readonly Member[];
  readonly distances: NodeDistances;
  /** The number of instances that this node runs because of the load, beyond those that the placement assigns to it. */
  readonly extra: number;
  /** The number of additional instances that this node has memory for. */
  readonly room: number;
  /** Whether this node has failed to start the service lately. */
  readonly isBlocked: boolean;
}

/**
 * Runs this node's part of placing a service's replicas near their callers. It feeds the workers' call counts and the
 * cluster's placement to `NearPlanner` and `NearController`.
 */
export class NearReplicas {
  /**
   * The record that the last `tick` produced for this node to publish. It includes the state of this node's near
   * replica.
   */
  record: NearRecord | undefined;
  /**
   * Whether this node's instance must stay awake because nearby callers use it. They would not wake it again, since
   * callers wake an instance only if none runs on any node.
   */
  staysAwake = false;
  #weight = { value: 1, readAtMs: -Infinity };
  readonly #planner = new NearPlanner();
  readonly #controller: NearController;

  constructor(private readonly self: string) {
    this.#controller = new NearController(shortId(self));
  }

  /** Records a worker's call counts. The report is untrusted, so only calls from cluster members count. */
  onCalls(callers: CallsByNode, isMember: (node: string) => boolean): void {
    for (const [id, calls] of callers) {
      const node = id === "" ? this.self : id;
      if (isMember(node) && calls >= 0 && calls < Infinity) this.#controller.meter.add(shortId(node), calls);
    }
  }

  tick(plan: Plan, { nearMs, max, members, distances, extra, room, isBlocked }: NearFacts, nowMs: number): NearRecord {
    const placed = members.filter(({ base }) => base > 0).map(({ node }) => shortId(node));
    const input = {
      nearMs,
      replicasMax: max - sum([...plan.ownShares.values()]),
      members: members.map(({ node, base, demand }) => (
        { node: shortId(node), isPlaced: base > 0, record: demand?.near }
      )),
      distances: distances.forPlacement(placed),
    };
    const nearPlan = this.#planner.tick(input, nowMs);
    const isUnplacedMember = members.some(({ node, base }) => node === this.self && base === 0);
    // Start no near replica if the service has files: a replica here would treat stale local files as its data.
    const hasFiles = nodesWithWantedData(plan.reports).length > 0 ||
      plan.reports.get(this.self)?.status.hasData === true;
    // Also count the replicas on nodes that the placement no longer chooses. They stop only when all chosen nodes are
    // up, so they may keep running for as long as one of those is down.
    const leaving = [...plan.reports].filter(([node, { isFresh, status }]) =>
      isFresh && status.up > 0 && !plan.shares.has(node)
    ).map(([node]) => node);
    const running = members.filter(({ base, demand }) => base === 0 && demand?.near?.replica?.state === "running");
    const facts = {
      isAllowed: isUnplacedMember && !isBlocked && !hasFiles && this.#takesCalls(nowMs),
      hasRoom: room > 0,
      hasInstance: extra > 0 || leaving.includes(this.self),
      isFull: leaving.length + running.length >= input.replicasMax,
      idleMs: plan.size.idleMs ?? IDLE_MS_DEFAULT,
    };
    this.record = this.#controller.tick(nearPlan, facts, input.distances, nowMs);
    this.staysAwake = this.record.replica?.state === "running" ||
      (!isUnplacedMember && nearPlan.inUse.includes(shortId(this.self)));
    return this.record;
  }

  /**
   * Whether this node's weight is above 0. With `weight = 0` its instances stand by, and a near replica would get no
   * calls.
   */
  #takesCalls(nowMs: number): boolean {
    if (nowMs >= this.#weight.readAtMs + WEIGHT_MS) {
      this.#weight = { value: orElse(() => readNodeWeight(nodeFile()), this.#weight.value), readAtMs: nowMs };
    }
    return this.#weight.value > 0;
  }
}

/** The reason for a node's near replica; undefined if it runs none. */
export function nearReasonOf({ node, base, demand }: Member, distances: NodeDistances): string | undefined {
  const replica = demand?.near?.replica;
  return base === 0 && replica?.state === "running" ? distances.describe(shortId(node), replica.cause) : undefined;
}

/** The lines of `cell scale --why` about a service's callers: its near replicas, and what keeps others from starting. */
export function nearNotesOf(plan: Plan, members: readonly Member[], distances: NodeDistances, max: number): string[] {
  const reasons = members.flatMap((member) => nearReasonOf(member, distances) ?? []);
  const withFiles = nodesWithWantedData(plan.reports).map(({ name }) => name);
  const unmeasured = members.filter(({ demand }) => demand?.near === undefined);
  return [
    ...reasons,
    ...withFiles.length > 0
      ? [`no replica starts near callers, because it would lack the service's files on ${withFiles.join(", ")}`]
      : [],
    ...sum([...plan.ownShares.values()]) + reasons.length >= max
      ? [`no further replica starts near callers: the maximum is ${max}`]
      : [],
    ...unmeasured.map(({ node }) =>
      `${
        distances.nameOf(shortId(node))
      } has sent no record, so it gets no near replica and its callers are unknown. It may run an earlier release of Cell`
    ),
  ];
}
