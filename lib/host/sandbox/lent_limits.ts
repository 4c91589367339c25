import { MIB } from "../../base/mod.ts";
import type { AppCap } from "../home/mod.ts";

/** The most that all instances of one pool may use together. A pool is everything that is lent to one author. */
export interface LentLimits {
  /** The pool's name. The names of its services begin with it. */
  readonly pool: string;
  readonly memoryBytes: number;
  /** A fraction of one core: 0.5 for "50%". */
  readonly cpuShare: number;
  readonly diskBytes: number;
}

/** The pool of an application that `node.toml` caps. */
export interface CapLimits extends AppCap {
  readonly pool: string;
}

/** The memory that a pool needs for each instance: an idle worker, its scratch space and some room to work. */
export const LENT_INSTANCE_BYTES: number = 96 * MIB;
/** The maximum number of services in a pool. */
export const LENT_SERVICES_MAX = 16;
/** The maximum number of a pool's instances that run at once, however much memory it has. */
const INSTANCES_MAX = 16;
const LOG_BYTES_MAX = 1 * MIB;

/** How a pool's limits are divided. */
export interface LentShares {
  /** The maximum number of instances, of all services together. */
  readonly instances: number;
  /** The size of each instance's scratch space. It is held in memory, so it counts for both limits. */
  readonly scratchBytes: number;
  /** The size of each log file. */
  readonly logBytes: number;
  /** The size of all packages together. */
  readonly packageBytes: number;
}

/** Gives half of the disk to packages, and a quarter each to scratch space and logs. */
export function lentShares({ memoryBytes, diskBytes }: Omit<LentLimits, "pool">): LentShares {
  const instances = Math.max(1, Math.min(INSTANCES_MAX, Math.floor(memoryBytes / LENT_INSTANCE_BYTES)));
  // Each log has two files, and the instances of a new release get other numbers than those that they replace.
  const logFiles = LENT_SERVICES_MAX * instances * 4;
  return {
    instances,
    scratchBytes: Math.floor(Math.min(diskBytes, memoryBytes) / 4 / instances),
    logBytes: Math.min(LOG_BYTES_MAX, Math.floor(diskBytes / 4 / logFiles)),
    packageBytes: Math.floor(diskBytes / 2),
  };
}
