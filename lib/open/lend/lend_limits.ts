import { CellError, MIB } from "../../base/mod.ts";
import { LENT_INSTANCE_BYTES } from "../../host/sandbox/mod.ts";
import type { LendLimits } from "../../service/agent_api/mod.ts";

/** With less, a worker would not start within its timeout. */
const CPU_SHARE_MIN = 0.1;
const CPU_SHARE_MAX = 1024;
const DISK_BYTES_MIN = 16 * MIB;

/** Throws INVALID_ARGUMENT for limits within which no service could run. */
export function assertLimits({ memoryBytes, cpuShare, diskBytes }: LendLimits): void {
  const isSize = (bytes: number, minimum: number): boolean => Number.isSafeInteger(bytes) && bytes >= minimum;
  const wrong = (why: string): CellError => new CellError("INVALID_ARGUMENT", `lending: ${why}`);
  if (!isSize(memoryBytes, LENT_INSTANCE_BYTES)) throw wrong(`--memory needs at least ${LENT_INSTANCE_BYTES / MIB}MiB`);
  if (!isSize(diskBytes, DISK_BYTES_MIN)) throw wrong(`--disk needs at least ${DISK_BYTES_MIN / MIB}MiB`);
  if (!Number.isFinite(cpuShare) || cpuShare < CPU_SHARE_MIN || cpuShare > CPU_SHARE_MAX) {
    throw wrong(`--cpu needs ${100 * CPU_SHARE_MIN}% to ${100 * CPU_SHARE_MAX}%`);
  }
}
