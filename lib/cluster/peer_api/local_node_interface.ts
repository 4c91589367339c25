import type { Health } from "../gossip/catalog/mod.ts";
import type { Link } from "../../net/mod.ts";

/** How an instance does. */
export interface Condition {
  readonly health: Health;
  /** From 0 (idle) to 1. */
  readonly load: number;
  /** The number of its release that others are told: of a kept service it is the cluster's. */
  readonly release?: number;
}

/** The parts of the local agent that the cluster uses. */
export interface LocalNode {
  /** Takes the broadcast records of kept services, unchecked. */
  readonly fleet?: { onRecord(bytes: Uint8Array): void } | undefined;
  /** Whether a call of a service starts an instance here: it is deployed, and does not fail to start. */
  startsHere(service: string): boolean;
  /** The schema of a species that runs or is deployed here, as JSON; undefined when there is none. */
  schemaOf(species: string): Promise<string | undefined>;
  /** By instance, of those that were deployed. */
  conditions(): ReadonlyMap<string, Condition>;
  /** Answers calls of the agent's own methods that come through `link` from the agent of another node. */
  acceptAgent(link: Link): void;
}
