import { MS, succeeds } from "../../base/mod.ts";
import { namesIfReadable, ProcessTree, textIfReadable } from "../../host/sys/mod.ts";

/** The reader ends a pause after this time, and the guard a little later, so that it lasts less than a second. */
const PAUSE_MS_MAX = 800 * MS;
/** Resumes the program if the agent dies or stalls during a pause. */
const GUARD = 'sleep 0.9; kill -CONT "$@"';
/** Between two pauses, the program runs for this multiple of the first one, and for at least this long. */
const REST = { factor: 4, msMin: 20 * MS };
/** Matches a thread in proc_pid_stat(5) that has not stopped yet. One that waits for its disk stops before it goes on. */
const AWAKE = /\) [RS] [^)]*$/;

/** One stop of a program's processes. */
interface Stop {
  readonly pids: readonly number[];
  readonly guard: Bun.Subprocess;
  readonly sinceMs: number;
}

/** Holds a program whose writes are not intercepted, by stopping all its processes for less than a second. */
export class ProgramPause {
  /** The number of pauses so far. */
  count = 0;
  readonly #holders = new Set<object>();
  #stop: Stop | undefined;
  #restsUntilMs = 0;

  /** `roots` returns the program's first processes. */
  constructor(private readonly roots: () => readonly number[]) {}

  /** Whether the processes were told to stop, and nothing has resumed them since. */
  get isHeld(): boolean {
    return this.#stop !== undefined && performance.now() - this.#stop.sinceMs < PAUSE_MS_MAX;
  }

  /** Whether no thread can change its memory any more. It reads a file for each thread. */
  hasStopped(): boolean {
    const isAwake = (pid: number): boolean =>
      namesIfReadable(`/proc/${pid}/task`).some((id) =>
        AWAKE.test(textIfReadable(`/proc/${pid}/task/${id}/stat`) ?? "")
      );
    return this.isHeld && !this.#stop!.pids.some(isAwake);
  }

  /** Stops the program until all holders have called `release`. Call it often: it ends a pause that is too long. */
  hold(holder: object): void {
    this.#holders.add(holder);
    if (this.isHeld) return;
    this.#resume();
    if (performance.now() < this.#restsUntilMs) return;
    const pids = this.roots().flatMap((root) => ProcessTree.below(root).pids());
    const command = ["/bin/sh", "-c", GUARD, "sh", ...pids.map(String)];
    const sinceMs = performance.now();
    this.#stop = {
      pids,
      sinceMs,
      guard: Bun.spawn(command, { stdio: ["ignore", "ignore", "ignore"], detached: true }),
    };
    this.count++;
    signal(pids, "SIGSTOP");
  }

  release(holder: object): void {
    if (this.#holders.delete(holder) && this.#holders.size === 0) this.#resume();
  }

  #resume(): void {
    if (this.#stop === undefined) return;
    const { pids, guard, sinceMs } = this.#stop;
    this.#stop = undefined;
    // A parent that ran first could find its children stopped.
    signal(pids.toReversed(), "SIGCONT");
    // A guard that fired later would end the next pause unnoticed.
    if (guard.exitCode === null) signal([-guard.pid], "SIGKILL");
    const nowMs = performance.now();
    this.#restsUntilMs = nowMs + Math.max(REST.msMin, REST.factor * Math.min(nowMs - sinceMs, PAUSE_MS_MAX));
  }
}

/** A process may have ended meanwhile. */
function signal(pids: readonly number[], name: NodeJS.Signals): void {
  for (const pid of pids) succeeds(() => process.kill(pid, name));
}
