import { rankSources, SOURCE_COUNT } from "../../../fleet/artifacts/mod.ts";
import { sha256OfText } from "../../../fleet/mod.ts";

/** A live node that can run a service. */
export interface FittingNode {
  readonly id: string;
  /** Whether placement has chosen it. */
  readonly isChosen: boolean;
  /** Whether it has or gets a copy of the service's data. */
  readonly hasCopy: boolean;
}

/**
 * Returns the nodes that should have a service's image: those that run it or copy its data, and others up to three.
 * The others are ranked by the service's name, so that its next release finds most of its layers there.
 */
export function imageNodesOf(service: string, nodes: readonly FittingNode[]): FittingNode[] {
  const needing = nodes.filter(({ isChosen, hasCopy }) => isChosen || hasCopy);
  const others = rankSources(sha256OfText(service).toHex(), nodes.filter((node) => !needing.includes(node)));
  return [...needing, ...others.slice(0, Math.max(0, SOURCE_COUNT - needing.length))];
}
