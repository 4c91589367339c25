import { MIB } from "../../base/mod.ts";
import type { ServiceConfig } from "../../package/mod.ts";
import type { Problem } from "../../schema/typescript/mod.ts";
import type { DeclaredEvents } from "../../service/mod.ts";

/** Returns a problem for each handler that needs more resources than `[cell.capsid]` allows an instance. */
export function needsAboveLimits({ events, eventPlaces }: DeclaredEvents, { capsid }: ServiceConfig): Problem[] {
  const { memoryBytes = Infinity, cpuShare = Infinity } = capsid?.limits ?? {};
  const sizeText = (bytes: number): string => `${Number((bytes / MIB).toFixed(1))} MB`;
  return Object.entries(events.handles).flatMap(([method, { needs: { cpu = 0, memoryBytes: needed = 0 } = {} }]) =>
    [
      needed > memoryBytes &&
      `needs.memory is ${sizeText(needed)}, and [cell.capsid] memory allows ${sizeText(memoryBytes)}`,
      cpu > cpuShare && `needs.cpu is ${cpu}, and [cell.capsid] cpu allows ${cpuShare} of a core`,
    ].filter((excess) => excess !== false).map((excess) => ({
      ...eventPlaces.handles[method]!.needs!,
      path: method,
      message: `${excess}. Lower the need, or raise the limit in cell.toml`,
      hint: "",
    }))
  );
}
