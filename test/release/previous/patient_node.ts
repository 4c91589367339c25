import type { ClusterNodeOptions } from "../../harness/mod.ts";

/** Timings with which a busy machine makes no node count as dead, and no instance as degraded. */
export const PATIENT_NODE: ClusterNodeOptions = { node: ['heartbeat = "5s"'], network: ['preset = "lan"'] };
