import { isatty } from "node:tty";
import { errorCode, holdsWithin, MS, OutcomeError, SECOND, toCellError } from "../../lib/base/mod.ts";
import type { RenewingLease } from "../../lib/store/client/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { ProcessTree } from "../process/process_tree.ts";
import { signalExitCode, type SignalRelay } from "../process/signal_relay.ts";
import { remoteSession } from "../remote/current_session.ts";
import { LockWatchdog } from "./lock_watchdog.ts";

/** The signals that a terminal sends to the whole foreground process group. The command has already received them. */
const FROM_TERMINAL: ReadonlySet<string> = new Set(["SIGINT", "SIGQUIT"]);
/** The signals that ask a command to exit. */
const ENDING: ReadonlySet<string> = new Set(["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"]);
/** The grace period after which the remaining descendants of a terminated command are killed. */
const REST_MS_MAX = 10 * SECOND;
/** How often the process tree is checked for processes that still run. */
const POLL_MS = 20 * MS;

/**
 * Runs a command under a lock and returns its exit code. Terminating signals also reach its descendants, and the lock
 * is held until they exit. If the lock is lost, all of them are terminated. Throws OutcomeError in that case, and if
 * the command cannot be started.
 */
export async function runLocked(
  command: readonly string[],
  fence: number,
  hold: RenewingLease,
  signals: SignalRelay,
): Promise<number> {
  using watchdog = new LockWatchdog(hold.graceMs);
  const child = start(command, fence);
  hold.onRenewed = () => watchdog.allow(child.pid, hold.leftMs);
  hold.onRenewed();
  const tree = ProcessTree.ofChild(child);
  const isOnTerminal = [0, 1, 2].some(isatty);
  signals.onSignal = (signal) => {
    if (isOnTerminal && FROM_TERMINAL.has(signal)) return;
    if (ENDING.has(signal)) tree.signal(signal);
    else child.kill(signal);
  };
  let killing: Timer | undefined;
  const killAfter = (graceMs: number): void => {
    clearTimeout(killing);
    killing = setTimeout(() => {
      tree.signal("SIGKILL");
      // Repeat the kill, because a process may have started a child just before it was killed.
      killAfter(POLL_MS);
    }, graceMs);
  };
  const end = (): void => {
    tree.signal("SIGTERM");
    killAfter(hold.graceMs);
  };
  if (hold.lost.aborted) end();
  else hold.lost.addEventListener("abort", end, { once: true });
  await child.exited;
  if (!hold.lost.aborted) killAfter(REST_MS_MAX);
  await holdsWithin(Infinity, () => tree.scan() === 0);
  clearTimeout(killing);
  hold.onRenewed = () => {};
  // After this process was suspended, it may learn of the watchdog's kill before the lease's timer fires.
  if (hold.lost.aborted || hold.leftMs <= 0) {
    const why = hold.lost.aborted ? toCellError(hold.lost.reason).message : "cell lock was suspended";
    throw new OutcomeError(`the lock was lost, so the command was ended: ${why}`, EXIT.lockLost);
  }
  const { signalCode, exitCode } = child;
  return signalCode === null ? exitCode! : signalExitCode(signalCode);
}

function start([program = "", ...args]: readonly string[], fence: number): Bun.Subprocess {
  try {
    return Bun.spawn([program, ...args], {
      stdio: ["inherit", "inherit", "inherit"],
      env: {
        ...process.env,
        CELL_HOME: remoteSession()?.ownHome ?? process.env["CELL_HOME"],
        CELL_REMOTE: remoteSession()?.hostVariable,
        CELL_FENCE: String(fence),
      },
    });
  } catch (error) {
    const isMissing = errorCode(error) === "ENOENT";
    const advice = /\s/.test(program) ? ". Write its words without quotes around them all, or sh -c in front" : "";
    const why = isMissing ? `there is no such program${advice}` : (error as Error).message;
    throw new OutcomeError(`running ${program}: ${why}`, isMissing ? EXIT.noProgram : EXIT.notExecutable);
  }
}
