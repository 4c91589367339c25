/**
 * The last reading of a server that has ended. A reader that asks once a second would miss the calls of an instance's last
 * second, so the instance leaves them in a file. It does so only while a reader keeps the mark fresh: a node without a
 * gateway collects no files.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ProcessCounters, ProcessReading } from "../agent_api/mod.ts";
import { MINUTE } from "../base/mod.ts";
import { cacheDirectory, type Claim, home } from "../home/mod.ts";
import type { RpcServer, ServerStats } from "../rpc/mod.ts";

const FOLDER = "last-readings";
const MARK = "wanted";
const EXTENSION = ".json";
/** A mark is good for this long, so that a gateway misses nothing while it is replaced. */
const MARK_MS_MAX = 5 * MINUTE;

/** The counters in a server's answer to stats. Refused requests count where the server tells of them. */
export function countersOf({ uptimeMs, inFlight, calls, errors, totals }: ServerStats): ProcessCounters {
  if (totals === undefined) return { uptimeMs, inFlight, calls: calls - inFlight, errors, totals: null };
  const counters = { uptimeMs, inFlight, calls: 0, errors: 0, totals };
  for (const { code, durations } of totals.outcomes) {
    const count = durations.counts.reduce((sum, one) => sum + one, 0);
    counters.calls += count;
    if (code !== "OK") counters.errors += count;
  }
  return counters;
}

/** Leaves the counters of a drained server, if a reader wants them. Never throws: the end of a service comes first. */
export function leaveLastReading({ name: service, instance }: Claim, server: RpcServer): void {
  try {
    const folder = join(home(), "cache", FOLDER);
    const mark = statSync(join(folder, MARK), { throwIfNoEntry: false });
    if (mark === undefined || Date.now() - mark.mtimeMs > MARK_MS_MAX) return;
    const counters = countersOf({ ...server.stats(), totals: server.totals() });
    const reading: ProcessReading = { service, instance, pid: process.pid, cpuMs: null, memoryBytes: null, counters };
    const path = join(folder, crypto.randomUUID());
    writeFileSync(path, JSON.stringify(reading));
    renameSync(path, path + EXTENSION);
  } catch {
    // A full or read-only disk costs the calls of one second.
  }
}

/** Returns and removes the readings that were left, and renews the mark. A disk that fails gives none. */
export function takeLastReadings(): ProcessReading[] {
  const readings: ProcessReading[] = [];
  try {
    const folder = join(cacheDirectory(), FOLDER);
    const mark = statSync(join(folder, MARK), { throwIfNoEntry: false });
    // Seldom, for the sake of SD cards.
    if (mark === undefined || Math.abs(Date.now() - mark.mtimeMs) > MARK_MS_MAX / 2) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      writeFileSync(join(folder, MARK), "\n");
    }
    for (const name of readdirSync(folder).filter((one) => one.endsWith(EXTENSION))) {
      const text = readFileSync(join(folder, name), "utf8");
      rmSync(join(folder, name));
      readings.push(JSON.parse(text) as ProcessReading);
    }
  } catch {
    // A file that a loss of power has cut is gone now. The next look reads the others.
  }
  return readings;
}
