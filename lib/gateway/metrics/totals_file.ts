import { readJson, writeJson } from "../../host/home/mod.ts";
import { ServiceTotals, type TotalsState } from "./service_totals.ts";

/** The version of the file. A file with another version is ignored, and the totals restart at zero. */
const FORMAT = 1;

/** The totals in the file. A missing or damaged file gives empty totals. */
export function readTotals(path: string, nowMs: number): ServiceTotals {
  const read = ({ format, hash, text }: { format: number; hash: number; text: string }) =>
    format === FORMAT && hash === Bun.hash.crc32(text)
      ? new ServiceTotals(nowMs, JSON.parse(text) as TotalsState)
      : undefined;
  // Starting from zero is safe: Prometheus treats it as a counter reset, as after the restart of any program.
  return readJson(path, read) ?? new ServiceTotals(nowMs);
}

/** Writes the totals without fsync, which would stall the gateway's calls. Throws the errors of the file system. */
export function writeTotals(path: string, totals: ServiceTotals): void {
  const text = JSON.stringify(totals.state);
  writeJson(path, { format: FORMAT, hash: Bun.hash.crc32(text), text }, { isSynced: false });
}
