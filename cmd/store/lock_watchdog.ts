/**
 * Both sides of `cell __lock_watchdog`, a process that ends a lock's command if `cell lock` is killed or suspended. The
 * command would otherwise run on beside the lock's next holder.
 *
 * `cell lock` writes a line `PID MS` to the watchdog after each renewal: the command, and the time by which it has to be
 * gone. It kills the watchdog when the command has ended, so the end of the pipe means that `cell lock` has died.
 */
import { holdsWithin } from "../../lib/base/mod.ts";
import { setProcessName } from "../../lib/host/sys/mod.ts";
import { ProcessTree } from "../process/process_tree.ts";
import { selfCommand } from "../process/self_exec_argv.ts";

/** The watchdog of one command, as `cell lock` sees it. */
export class LockWatchdog implements Disposable {
  readonly #process: Bun.Subprocess<"pipe", "ignore", "ignore">;

  /** `graceMs` is the command's time between SIGTERM and SIGKILL. */
  constructor(graceMs: number) {
    // In a session of its own, it gets neither the terminal's Ctrl-Z nor a signal for the process group.
    this.#process = Bun.spawn(selfCommand("__lock_watchdog", String(graceMs)), {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
  }

  /** Lets the command run for `leftMs` more. */
  allow(pid: number, leftMs: number): void {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    this.#process.stdin.write(`${pid} ${leftMs}\n`);
    void this.#process.stdin.flush();
  }

  [Symbol.dispose](): void {
    this.#process.kill("SIGKILL");
  }
}

/** Runs the watchdog until the command has ended. */
export async function runLockWatchdog([graceMs]: string[]): Promise<void> {
  // `killall cell` must not end the watchdog together with `cell lock`.
  setProcessName("lock-watchdog");
  let tree: ProcessTree | undefined;
  let deadline: Timer | undefined;
  // The kill is repeated, because a process may have started a child just before it was killed.
  const kill = (): Promise<boolean> => holdsWithin(Infinity, () => tree!.signal("SIGKILL") === 0);
  for await (const line of console) {
    if (line === "") continue;
    const [pid, leftMs] = line.split(" ").map(Number);
    tree ??= ProcessTree.ofOtherProcess(pid!);
    // The scan remembers descendants, whose parent may be gone when they have to end.
    tree.scan();
    clearTimeout(deadline);
    deadline = setTimeout(kill, leftMs);
  }
  if (tree === undefined) return;
  tree.signal("SIGTERM");
  await holdsWithin(Number(graceMs), () => !tree.isRootRunning() && tree.scan() === 0);
  await kill();
}
