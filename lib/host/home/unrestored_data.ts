import { existsSync } from "node:fs";
import { join } from "node:path";
import { home } from "./home_paths.ts";
import { hungDiskOf } from "./data_disk.ts";

/**
 * The file that a restore leaves in the folder of a service whose data it could not bring back. It keeps the service from
 * starting. As a file of that folder it also ties the service to this node, and a push replaces it.
 */
export const UNRESTORED_FILE = ".cell-unrestored";

/** Whether a service's folder has `UNRESTORED_FILE`. */
export function isUnrestored(service: string): boolean {
  return !hungDiskOf(service) && existsSync(join(home(), "data", service, UNRESTORED_FILE));
}
