import { isatty } from "node:tty";
import { errorCode, MS, SECOND, toCellError } from "../../lib/base/mod.ts";
import { EXIT } from "../cli/exit_code.ts";
import { OutcomeError } from "../cli/negative_outcome_error.ts";
import { ProcessTree } from "../cli/process_tree.ts";
import { signalExitCode, type SignalRelay } from "../cli/signal_relay.ts";
import { remoteSession } from "../remote/current_session.ts";

/** A terminal sends these to every process in front of it: the command has got them already. */
const FROM_TERMINAL: ReadonlySet<string> = new Set(["SIGINT", "SIGQUIT"]);
/** These ask a command to end. */
const ENDING: ReadonlySet<string> = new Set(["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"]);
/** What a command leaves behind when it was asked to end is killed after so long. */
const REST_MS_MAX = 10 * SECOND;
/** How often the process tree is checked for processes that still run. */
const POLL_MS = 20 * MS;

/** Tells that a lock cannot be relied on any more, and how long its holder has to stop. */
export interface Hold {
  readonly lost: AbortSignal;
  readonly graceMs: number;
}

/**
 * Runs a command until it ends, and gives its exit code. A signal that asks it to end reaches its descendants, too, and they
 * are waited for: the lock is for them as well. If the lock is lost before, all of them are ended. Throws OutcomeError then, and
 * if the command cannot be started.
 */
export async function runLocked(
  command: readonly string[],
  fence: number,
  hold: Hold,
  signals: SignalRelay,
): Promise<number> {
  const child = start(command, fence);
  const tree = new ProcessTree(child);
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
      // One of them may have started another one just before.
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
  while (tree.scan() > 0) await Bun.sleep(POLL_MS);
  clearTimeout(killing);
  if (hold.lost.aborted) {
    const why = toCellError(hold.lost.reason).message;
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
