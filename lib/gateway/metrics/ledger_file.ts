import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { type LedgerState, TotalsLedger } from "./totals_ledger.ts";

/** A file of another format is a cache like any other: the totals begin again. */
const FORMAT = 1;

/** The ledger of the file. A missing or damaged file gives an empty one. */
export function readLedger(path: string, nowMs: number): TotalsLedger {
  try {
    const { format, hash, text } = JSON.parse(readFileSync(path, "utf8")) as {
      format: number;
      hash: number;
      text: string;
    };
    if (format === FORMAT && hash === Bun.hash.crc32(text)) {
      return new TotalsLedger(nowMs, JSON.parse(text) as LedgerState);
    }
  } catch {
    // Prometheus sees counters that begin again, as after the restart of any program.
  }
  return new TotalsLedger(nowMs);
}

/** Not synced, since that would stall the calls of the gateway. Throws the errors of the file system. */
export function writeLedger(path: string, ledger: TotalsLedger): void {
  const text = JSON.stringify(ledger.state);
  writeFileSync(`${path}.new`, JSON.stringify({ format: FORMAT, hash: Bun.hash.crc32(text), text }), { mode: 0o600 });
  renameSync(`${path}.new`, path);
}
