import { type Coordinate, distanceMs } from "../../vivaldi/mod.ts";
import { type Distances, type NearCause, type ShortId, shortId } from "./core/mod.ts";

/** A cluster member and its location. */
export interface LocatedNode {
  readonly id: string;
  readonly name: string;
  readonly region: string;
  readonly zone: string;
  /** The node's network coordinate; undefined until it has published one. */
  readonly coordinate: Coordinate | undefined;
}

/** The members of the cluster by the short ids that records name them with, and the round trips between them. */
export class NodeDistances {
  readonly #nodes: ReadonlyMap<ShortId, LocatedNode>;

  constructor(nodes: readonly LocatedNode[]) {
    this.#nodes = new Map(nodes.map((node) => [shortId(node.id), node]));
  }

  /** The distances of a service whose placement has chosen the nodes `placed`. */
  forPlacement(placed: readonly ShortId[]): Distances {
    const placedNodes = placed.flatMap((node) => this.#nodes.get(node) ?? []);
    const placedTiers = new Map(
      this.#nodes.values().map((caller) => [caller, Math.min(...placedNodes.map((node) => tierOf(caller, node)))]),
    );
    return {
      hasCoordinate: (node) => this.#nodes.get(node)?.coordinate !== undefined,
      rttMs: (from, to) => {
        const caller = this.#nodes.get(from)!;
        const node = this.#nodes.get(to)!;
        if (caller === node) return 0;
        // Treat a node outside the caller's zone or region as infinitely far while that zone or region has an instance,
        // because the caller would not use the node.
        const isUsed = tierOf(caller, node) <= placedTiers.get(caller)!;
        return isUsed ? distanceMs(caller.coordinate!, node.coordinate!) : Infinity;
      },
    };
  }

  nameOf(node: ShortId): string {
    return this.#nodes.get(node)?.name ?? node;
  }

  /** Explains why a near replica started, such as `tokyo: 40 calls/s went 180 ms to fsn; started on osaka, 4 ms`. */
  describe(node: ShortId, { node: caller, rate, from, beforeMs, afterMs }: NearCause): string {
    const calls = rate < 10 ? Number(rate.toFixed(1)) : Math.round(rate);
    return `${this.nameOf(caller)}: ${calls} calls/s went ${Math.round(beforeMs)} ms to ${this.nameOf(from)}; ` +
      `started on ${this.nameOf(node)}, ${Math.round(afterMs)} ms`;
  }
}

function tierOf(caller: LocatedNode, node: LocatedNode): number {
  return caller.region !== node.region ? 2 : caller.zone !== node.zone ? 1 : 0;
}
