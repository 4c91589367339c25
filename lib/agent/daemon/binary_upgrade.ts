import { LOCK_VARIABLE, PROCESS_TITLE } from "../../service/agent_client/mod.ts";
import { CellError, SECOND } from "../../base/mod.ts";
import { type Claim, home, NUCLEUS, resumeClaim } from "../../host/home/mod.ts";
import { execute, inheritable, QUIET_ALLOCATOR, runChild, withLowPorts } from "../../host/sys/mod.ts";
import type { AgentOptions } from "./agent_options.ts";
import { suspendWatchdog } from "./systemd_watchdog.ts";

/** The signals that stop the agent. They are blocked during `exec`, so that the new binary receives them. */
export const ENDING_SIGNALS = ["SIGTERM", "SIGINT"] as const;
/** The timeout of the version check. A binary that exceeds it is not executed. */
const VERSION_MS_MAX = 5 * SECOND;
/** The maximum length of a broken binary's output in an error message. */
const COMPLAINT_LENGTH_MAX = 500;

let resumedLockFd: number | undefined;

/**
 * Checks that the binary at the agent's path runs, and returns its version. Throws FAILED_PRECONDITION with its output.
 */
export async function checkBinary({ versionCommand }: AgentOptions): Promise<string> {
  const [path = ""] = versionCommand;
  const options = { cwd: home(), timeout: VERSION_MS_MAX, killSignal: "SIGKILL" } as const;
  const { stdout, stderr, exitCode, signalCode } = await runChild(versionCommand, options).catch((error: Error) => {
    throw refused(path, error.message, error);
  });
  const output = (stdout + stderr).trim();
  const [, version] = /^cell (\S+)$/.exec(output) ?? [];
  if (exitCode === 0 && version !== undefined) return version;
  const end = signalCode !== null ? `it did not end within ${VERSION_MS_MAX} ms` : `it ended with code ${exitCode}`;
  throw refused(path, `${end}, and said: ${output.slice(0, COMPLAINT_LENGTH_MAX)}`);
}

/**
 * Throws FAILED_PRECONDITION if the home of the agent that holds `claim` was removed or moved, since the new binary
 * would find no services. If another agent has taken over, the new binary notices that and exits.
 */
export function assertAtHome(what: string, claim: Claim): void {
  const standing = claim.state();
  if (standing === "removed") claim.retake();
  if (standing === "held" || standing === "removed" || standing === "taken") return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `${what}: ${home()} was removed or moved. The running agent will exit soon.`,
  );
}

/**
 * Replaces this process with the binary at the agent's path. The pid stays, so the service manager notices nothing. The
 * name lock stays held, and workers are adopted as after a crash. If the `exec` fails, it throws and this program
 * continues.
 */
export function executeAgain({ command, log }: AgentOptions, { lockFd }: Claim): never {
  suspendWatchdog(log);
  // Make an inheritable copy, because the runtime closes the lock on `exec` even if it was itself inherited.
  const copy = inheritable(lockFd);
  try {
    const env = { ...QUIET_ALLOCATOR, ...process.env, [LOCK_VARIABLE]: String(copy.fd) };
    return withLowPorts(() =>
      execute({ command, title: PROCESS_TITLE, env, ignoredSignals: ["SIGHUP"], heldSignals: ENDING_SIGNALS })
    );
  } finally {
    copy.close();
  }
}

/** Returns the name lock that was inherited across `exec`; undefined if there is none. */
export function takeClaim(): Claim | undefined {
  const text = process.env[LOCK_VARIABLE];
  // Child processes must not mistake the lock for their own.
  delete process.env[LOCK_VARIABLE];
  if (text === undefined || !/^\d+$/.test(text)) return undefined;
  const claim = resumeClaim(NUCLEUS, Number(text));
  resumedLockFd = claim?.lockFd;
  return claim;
}

/** Whether the name lock was inherited across `exec`, in which case the child processes were inherited too. */
export function isResumed({ lockFd }: Claim): boolean {
  return lockFd === resumedLockFd;
}

function refused(path: string, why: string, cause?: unknown): CellError {
  const message = `executing ${path} anew: asked for its version, ${why}. The running agent continues.`;
  return new CellError("FAILED_PRECONDITION", message, { cause });
}
