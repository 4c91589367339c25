import {
  type AgentMethods,
  type Coordinates,
  findMember,
  type Member,
  type NodeCoordinate,
} from "../../service/agent_api/mod.ts";
import { type CellError, notStartedError } from "../../base/mod.ts";
import { type Coordinate, distanceMs, errorBetween, nearestOf } from "../../vivaldi/mod.ts";

/** An estimated round trip, and the relative error to expect of it. */
export interface Estimate {
  readonly rttMs: number;
  readonly error: number;
}

/** A member with its coordinate. */
export type Placed = Member & { readonly coordinate: Coordinate };

/** An instance with its estimate; undefined if its node, or the node that it is seen from, has no coordinate. */
export interface Ranked<Instance> {
  readonly instance: Instance;
  readonly estimate: Estimate | undefined;
}

const SAME_NODE: Estimate = { rttMs: 0, error: 0 };

/** The members and their coordinates, as one agent knew them at one moment. */
export class CoordinateSnapshot {
  readonly #byId: ReadonlyMap<string, NodeCoordinate>;

  constructor(readonly members: readonly Member[], readonly coordinates: Coordinates) {
    this.#byId = new Map(coordinates.nodes.map((node) => [node.nodeId, node]));
  }

  /** Fetches a snapshot from an agent. */
  static async of(agent: Pick<AgentMethods, "members" | "coordinates">): Promise<CoordinateSnapshot> {
    return new CoordinateSnapshot(...await Promise.all([agent.members(), agent.coordinates()]));
  }

  /** The members that have a coordinate. */
  get placed(): Placed[] {
    return this.members.flatMap((member) => {
      const coordinate = this.#byId.get(member.id)?.coordinate;
      return coordinate === undefined ? [] : [{ ...member, coordinate }];
    });
  }

  /** Returns the member with this name or id, by default the agent's own node. Throws like `findMember`. */
  member(node?: string): Member {
    return node === undefined ? this.members.find(({ isSelf }) => isSelf)! : findMember(this.members, node);
  }

  /**
   * Like `member`, for the node from which distances are measured. Throws if that is another node and has no
   * coordinate. The agent's own node needs none, because a standalone machine has no coordinate.
   */
  source(node?: string): Member {
    const member = this.member(node);
    if (!member.isSelf) this.coordinateOf(member);
    return member;
  }

  /** Returns a member's coordinate. Throws UNAVAILABLE, with the reason, if it has none. */
  coordinateOf(member: Member): Coordinate {
    const coordinate = this.#byId.get(member.id)?.coordinate;
    if (coordinate !== undefined) return coordinate;
    throw this.noCoordinate(member);
  }

  /** The error for a member without a coordinate. */
  noCoordinate(member: Member): CellError {
    return notStartedError("UNAVAILABLE", `node ${member.name} has no coordinate: ${this.#whyNone(member)}`, {
      retryable: false,
    });
  }

  /**
   * Estimates the round trip between two members from their coordinates; undefined if they differ and either has no
   * coordinate.
   */
  between(from: Member, to: Member): Estimate | undefined {
    if (from.id === to.id) return SAME_NODE;
    return estimateBetween(this.#byId.get(from.id)?.coordinate, this.#byId.get(to.id)?.coordinate);
  }

  /** Like `between`, but throws like `coordinateOf`. */
  estimate(from: Member, to: Member): Estimate {
    return this.between(from, to) ?? estimateBetween(this.coordinateOf(from), this.coordinateOf(to))!;
  }

  /**
   * The `count` instances that are nearest to a member or a coordinate, the nearest first and those without an estimate last.
   * From the agent's own node, a remembered measurement wins over the coordinates.
   */
  nearest<Instance extends { readonly nodeId: string }>(
    instances: readonly Instance[],
    from: Member | Coordinate,
    count = Infinity,
  ): Ranked<Instance>[] {
    const member = "id" in from ? from : undefined;
    const source = "id" in from ? this.#byId.get(from.id)?.coordinate : from;
    const rttMsTo = ({ nodeId }: Instance): number => {
      if (nodeId === member?.id) return 0;
      const node = this.#byId.get(nodeId);
      if (node === undefined || source === undefined) return Infinity;
      return (member?.isSelf ? node.measuredMs : null) ?? distanceMs(source, node.coordinate);
    };
    return nearestOf(instances, count, rttMsTo).map((instance) => {
      if (instance.nodeId === member?.id) return { instance, estimate: SAME_NODE };
      const estimate = estimateBetween(source, this.#byId.get(instance.nodeId)?.coordinate);
      return { instance, estimate: estimate && { rttMs: rttMsTo(instance), error: estimate.error } };
    });
  }

  #whyNone({ state }: Member): string {
    if (state === "failed" || state === "left") return `it has ${state}`;
    if (!this.members.some((other) => !other.isSelf && other.state === "alive")) {
      return "coordinates need a second live node. cell token create lets one join.";
    }
    return "a node needs some seconds to find one.";
  }
}

function estimateBetween(a: Coordinate | undefined, b: Coordinate | undefined): Estimate | undefined {
  return a && b && { rttMs: distanceMs(a, b), error: errorBetween(a, b) };
}
