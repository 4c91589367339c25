import type { Health } from "../gossip/catalog/mod.ts";
import type { Link } from "../../net/mod.ts";

/** The health and load of an instance. */
export interface Condition {
  readonly health: Health;
  /** The instance's load, from 0 (idle) to 1. */
  readonly load: number;
  /** The release number to publish. It is the cluster-wide number, except for a node's own service. */
  readonly release?: number;
}

/** The parts of the local agent that the cluster uses. */
export interface LocalNode {
  /** Receives the broadcast records of services, not yet verified. */
  onRecord?(bytes: Uint8Array): void;
  /** Whether a call of a service starts an instance here: it is deployed, and does not fail to start. */
  startsHere(service: string): boolean;
  /** Returns, as JSON, the API schema whose fingerprint is `species`, if such a service runs or is deployed here. */
  schemaOf(species: string): Promise<string | undefined>;
  /** Returns the condition of each deployed instance, by instance name. */
  conditions(): ReadonlyMap<string, Condition>;
  /** Answers calls of the agent's own methods that come through `link` from the agent of another node. */
  acceptAgent(link: Link): void;
}
