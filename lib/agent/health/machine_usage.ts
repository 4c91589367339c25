import { statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { home, hungDiskAt } from "../../host/home/mod.ts";
import { tightestMemory } from "../../host/sys/mod.ts";
import type { DiskSpace, MachineUsage } from "../../service/agent_api/mod.ts";
import { GROWING_FOLDERS } from "./disk_findings.ts";

/** See `ReadingsApi.usage`. */
export function machineUsage(): MachineUsage {
  const disks = new Map<number, DiskSpace>();
  for (const folder of GROWING_FOLDERS) {
    const path = join(home(), folder);
    if (hungDiskAt(path)) continue;
    // A folder may be missing, and some network file systems do not tell their size.
    const [device, disk] = orElse(() => [statSync(path).dev, statfsSync(path)] as const, undefined) ?? [];
    if (device === undefined || !disk?.blocks || disks.has(device)) continue;
    disks.set(device, { folder, bytes: disk.blocks * disk.bsize, freeBytes: disk.bavail * disk.bsize });
  }
  const { bytes, availableBytes: freeBytes } = tightestMemory();
  return { memory: process.platform === "linux" ? { bytes, freeBytes } : null, disks: [...disks.values()] };
}
