import { readJson, writeJson } from "../../host/home/mod.ts";
import { ServiceTotals, type TotalsState } from "./service_totals.ts";

/** A file of another format is a cache like any other: the totals begin again. */
const FORMAT = 1;

/** The totals in the file. A missing or damaged file gives empty totals. */
export function readTotals(path: string, nowMs: number): ServiceTotals {
  const read = ({ format, hash, text }: { format: number; hash: number; text: string }) =>
    format === FORMAT && hash === Bun.hash.crc32(text)
      ? new ServiceTotals(nowMs, JSON.parse(text) as TotalsState)
      : undefined;
  // Prometheus sees counters that begin again, as after the restart of any program.
  return readJson(path, read) ?? new ServiceTotals(nowMs);
}

/** Not synced, since that would stall the calls of the gateway. Throws the errors of the file system. */
export function writeTotals(path: string, totals: ServiceTotals): void {
  const text = JSON.stringify(totals.state);
  writeJson(path, { format: FORMAT, hash: Bun.hash.crc32(text), text }, { isSynced: false });
}
