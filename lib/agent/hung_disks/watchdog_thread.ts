/** The thread that replaces the agent. Import it with `import()`, so that the compiled binary has it as a module of its own. */
import { readFileSync } from "node:fs";
import { MS, orElse, SECOND, succeeds } from "../../base/mod.ts";
import { type DiskRecord, writeDiskRecord } from "./disk_record.ts";
import { probeScript } from "./probe.ts";
import { giveWayTo, type Successor } from "./successor.ts";
import { BEAT_MS, type DiskFacts, mustReplace } from "./timing.ts";

declare const self: Worker;

/** This module's URL, for `new Worker`. */
export const url: string = import.meta.url;

/** The pause between two probes of a disk while the main thread runs. */
const PROBE_PAUSE_MS = 3 * SECOND;
/** A main thread that has missed its beats for this long has all disks probed at once. */
const STALL_MS = 300 * MS;

/** What the main thread tells this one after each change. */
export interface WatchdogJob extends DiskRecord {
  /** The mount points of the disks that count as slow; see `DiskFacts`. */
  readonly slow: readonly string[];
  readonly successor: Successor;
  /** The time since the main thread last reset it to 0, which this thread counts. */
  readonly stalledMs: Int32Array;
}

/** A shell that probes one disk. Times are counted in ticks, so that a suspended machine has no silent disks. */
class Prober {
  readonly #shell = Bun.spawn(["/bin/sh"], { stdio: ["pipe", "pipe", "ignore"], cwd: "/" });
  /** For how long the running probe has waited; undefined if none runs. */
  silentMs: number | undefined;
  #pausedMs = 0;

  constructor() {
    void this.#readAnswers();
  }

  tick(folder: string, isUrgent: boolean): void {
    if (this.silentMs !== undefined) return void (this.silentMs += BEAT_MS);
    if ((this.#pausedMs += BEAT_MS) < PROBE_PAUSE_MS && !isUrgent) return;
    this.silentMs = this.#pausedMs = 0;
    this.#shell.stdin.write(`${probeScript(folder)}; echo\n`);
    this.#shell.stdin.flush();
  }

  /** The silence of a shell that somebody has killed says nothing about its disk. */
  get hasEnded(): boolean {
    return this.#shell.killed;
  }

  async #readAnswers(): Promise<void> {
    for await (const _answer of this.#shell.stdout) this.silentMs = undefined;
  }
}

const probers = new Map<string, Prober>();

/** Whether the main thread computes, or waits for a processor. No disk is the cause of such a stall. */
function isMainThreadBusy(): boolean {
  return orElse(() => /\) R [^)]*$/.test(readFileSync("/proc/self/stat", "utf8")), false);
}

function tick({ folders, silentMs: known, slowUntilMs, slow, successor, stalledMs: counter }: WatchdogJob): void {
  if (Atomics.load(counter, 0) >= STALL_MS && isMainThreadBusy()) Atomics.store(counter, 0, 0);
  const stalledMs = Atomics.add(counter, 0, BEAT_MS);
  const silentMs = { ...known };
  const disks: DiskFacts[] = [];
  for (const [mountPoint, folder] of new Map(folders.map(([folder, mountPoint]) => [mountPoint, folder]))) {
    if (mountPoint in known) {
      disks.push({ kind: "avoided", silentMs: known[mountPoint]! });
      continue;
    }
    if (probers.get(mountPoint)?.hasEnded) probers.delete(mountPoint);
    const prober = probers.getOrInsertComputed(mountPoint, () => new Prober());
    prober.tick(folder, stalledMs >= STALL_MS);
    if (!prober.silentMs) continue;
    disks.push({ kind: slow.includes(mountPoint) ? "slow" : "ordinary", silentMs: prober.silentMs });
    silentMs[mountPoint] = prober.silentMs;
  }
  // A successor without the record would freeze in the same way.
  if (disks.some((disk) => mustReplace(disk, stalledMs)) && writeDiskRecord({ folders, silentMs, slowUntilMs })) {
    giveWayTo(successor, Object.keys(silentMs));
  }
}

if (!Bun.isMainThread) {
  let timer: Timer | undefined;
  self.onmessage = ({ data: job }: MessageEvent<WatchdogJob>): void => {
    clearInterval(timer);
    // A machine that cannot start a shell now may be able to at the next tick.
    timer = setInterval(() => succeeds(() => tick(job)), BEAT_MS);
    self.postMessage("watching");
  };
}
