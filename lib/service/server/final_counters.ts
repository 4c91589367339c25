/**
 * The last reading of a server that has ended. A reader that asks once a second would miss the calls of an instance's last
 * second, so the instance leaves them in a file. It does so only while a reader keeps the mark fresh: a node without a
 * gateway collects no files.
 */
import {
  closeSync,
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
import { HOUR, MIB, MINUTE } from "../../base/mod.ts";
import { cacheDirectory, type Claim, home, ownFolder } from "../../host/home/mod.ts";
import type { RpcServer, ServerStats } from "../../rpc/mod.ts";

const FOLDER = "last-readings";
const MARK = "wanted";
const EXTENSION = ".json";
/** A mark is good for this long, so that a gateway misses nothing while it is replaced. */
const MARK_MS_MAX = 5 * MINUTE;
/** A reader dates the mark this far ahead, so that it seldom writes to an SD card. */
const MARK_AHEAD_MS = 1 * HOUR;
/** In the own folder of a sandboxed worker, which cannot see `cache/`. */
const OWN_FILE = "last-reading.json";
const OWN_BYTES_MAX = 1 * MIB;

type ReadProcess = Pick<ProcessReading, "service" | "instance" | "pid">;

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
export function saveFinalCounters({ name: service, instance }: Claim, server: RpcServer): void {
  const counters = (): ProcessCounters => countersOf({ ...server.stats(), totals: server.totals() });
  const folder = ownFolder();
  if (folder === undefined) return save({ service, instance, pid: process.pid }, counters);
  try {
    writeFileSync(join(folder, OWN_FILE), JSON.stringify(counters()));
  } catch {
    // A full disk costs the calls of one second.
  }
}

/** For the agent: passes on the counters that a sandboxed worker has left in its own folder. Never throws. */
export function forwardFinalCounters(folder: string, worker: ReadProcess): void {
  save(worker, () => {
    // The worker has made the file: it may be a link, a pipe or huge.
    const fd = openSync(join(folder, OWN_FILE), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const bytes = Buffer.allocUnsafe(OWN_BYTES_MAX);
      return JSON.parse(bytes.toString("utf8", 0, readSync(fd, bytes))) as ProcessCounters;
    } finally {
      closeSync(fd);
    }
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
    // A full or read-only disk, or a worker that has crashed, costs the calls of one second.
  }
}

/** Returns and removes the readings that were left, and renews the mark. A disk that fails gives none. */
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
    // A file that a loss of power has cut is gone now. The next call reads the others.
  }
  return readings;
}
