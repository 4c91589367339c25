/**
 * The folder for the final counters of servers that have exited. A reader that polls once a second would miss an
 * instance's last calls, so the instance writes them to a file. It does so only while a reader keeps the marker file
 * fresh, so a node without a gateway collects no files.
 */
import {
  constants,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { ProcessCounters, ProcessReading } from "../agent_api/mod.ts";
import { HOUR, MIB, MINUTE, succeeds } from "../../base/mod.ts";
import { cacheDirectory, type Claim, home, ownFolder } from "../../host/home/mod.ts";
import type { RpcServer, ServerStats } from "../../rpc/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";

const FOLDER = "last-readings";
const MARK = "wanted";
const EXTENSION = ".json";
/**
 * How long exiting instances keep saving their final counters after the marker file's mtime has passed. It covers a
 * restart of the gateway, which renews the marker.
 */
const MARK_MS_MAX = 5 * MINUTE;
/**
 * How far into the future the gateway sets the mtime of the marker file that requests final counters. It then seldom
 * has to renew the marker, which spares SD cards.
 */
const MARK_AHEAD_MS = 1 * HOUR;
/** The file that a sandboxed worker writes in its own folder, since it cannot see `cache/`. */
const OWN_FILE = "last-reading.json";
const OWN_BYTES_MAX = 1 * MIB;

type ReadProcess = Pick<ProcessReading, "service" | "instance" | "pid">;

/** Converts a server's stats to counters. Refused requests are included if the server reports totals. */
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

/** Saves the counters of a drained server, if a reader wants them. Never throws, so that the service can still stop. */
export function saveFinalCounters({ name: service, instance }: Claim, server: RpcServer): void {
  const counters = (): ProcessCounters => countersOf({ ...server.stats(), totals: server.totals() });
  const folder = ownFolder();
  if (folder === undefined) return save({ service, instance, pid: process.pid }, counters);
  // On a full disk, only the counts of the last second are lost.
  succeeds(() => writeFileSync(join(folder, OWN_FILE), JSON.stringify(counters())));
}

/** For the agent: passes on the counters that a sandboxed worker has left in its own folder. Never throws. */
export function forwardFinalCounters(folder: string, worker: ReadProcess): void {
  save(worker, () => {
    // Read defensively: the sandboxed worker controls this file, which may be a symlink, a pipe or huge.
    const fd = openSync(join(folder, OWN_FILE), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    using _ = ownedFile(fd);
    const bytes = Buffer.allocUnsafe(OWN_BYTES_MAX);
    return JSON.parse(bytes.toString("utf8", 0, readSync(fd, bytes))) as ProcessCounters;
  });
}

function save(worker: ReadProcess, counters: () => ProcessCounters): void {
  try {
    const folder = join(home(), "cache", FOLDER);
    const mark = statSync(join(folder, MARK), { throwIfNoEntry: false });
    if (mark === undefined || Date.now() - mark.mtimeMs > MARK_MS_MAX) return;
    const reading: ProcessReading = { ...worker, cpuMs: null, memoryBytes: null, counters: counters() };
    const path = join(folder, crypto.randomUUID());
    writeFileSync(path, JSON.stringify(reading));
    renameSync(path, path + EXTENSION);
  } catch {
    // Ignore the failure, as from a full or read-only disk or a crashed worker. It loses only the call counts of the
    // instance's last second.
  }
}

/** Returns and deletes the saved final readings, and renews the marker file. Disk errors are ignored. */
export function takeFinalCounters(): ProcessReading[] {
  const readings: ProcessReading[] = [];
  try {
    const folder = join(cacheDirectory(), FOLDER);
    const mark = statSync(join(folder, MARK), { throwIfNoEntry: false });
    if (mark === undefined || mark.mtimeMs < Date.now() || mark.mtimeMs > Date.now() + 2 * MARK_AHEAD_MS) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      writeFileSync(join(folder, MARK), "");
      const ahead = new Date(Date.now() + MARK_AHEAD_MS);
      utimesSync(join(folder, MARK), ahead, ahead);
    }
    for (const name of readdirSync(folder).filter((one) => one.endsWith(EXTENSION))) {
      const text = readFileSync(join(folder, name), "utf8");
      rmSync(join(folder, name));
      readings.push(JSON.parse(text) as ProcessReading);
    }
  } catch {
    // Ignore the error. A file that a power loss truncated was deleted before it failed to parse, so the next call
    // reads the remaining files.
  }
  return readings;
}
