import { LOCK_VARIABLE, PROCESS_TITLE } from "../../service/agent_client/mod.ts";
import { CellError, SECOND } from "../../base/mod.ts";
import { type Claim, home, NUCLEUS, resumeClaim } from "../../host/home/mod.ts";
import { execute, inheritable, runChild, withLowPorts } from "../../host/sys/mod.ts";
import type { AgentOptions } from "./agent_options.ts";

/** Whoever wants the agent to end while its program is replaced is heard by the next one. */
export const ENDING_SIGNALS = ["SIGTERM", "SIGINT"] as const;
/** A binary that does not say its version within this time is not executed. */
const VERSION_MS_MAX = 5 * SECOND;
/** This much of what a broken binary says is shown. */
const COMPLAINT_LENGTH_MAX = 500;

let resumedLockFd: number | undefined;

/**
 * Makes sure that the binary at the agent's path runs; returns its version. Throws FAILED_PRECONDITION with what it said.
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
 * Throws FAILED_PRECONDITION when the home is not the one of the agent that holds `claim` any more: the next program would find
 * none of its services. Where another agent has its place, the next program notices that and ends.
 */
export function assertAtHome(what: string, claim: Claim): void {
  const standing = claim.state();
  if (standing === "removed") claim.retake();
  if (standing === "held" || standing === "removed" || standing === "taken") return;
  throw new CellError("FAILED_PRECONDITION", `${what}: ${home()} was removed or moved. The agent that runs ends soon.`);
}

/**
 * Puts the binary at the agent's path in the place of this program. The pid stays, and with it whoever supervises the
 * agent; the lock of its name stays held throughout; workers are adopted as after a crash. Returns only by throwing, and
 * then this program goes on.
 */
export function executeAgain({ command }: AgentOptions, { lockFd }: Claim): never {
  // The runtime closes even a lock that the program before this one has left open.
  const copy = inheritable(lockFd);
  try {
    const env = { ...process.env, [LOCK_VARIABLE]: String(copy.fd) };
    return withLowPorts(() =>
      execute({ command, title: PROCESS_TITLE, env, ignoredSignals: ["SIGHUP"], heldSignals: ENDING_SIGNALS })
    );
  } finally {
    copy.close();
  }
}

/** The claim that the program before this one left open; undefined when there was none. */
export function takeClaim(): Claim | undefined {
  const text = process.env[LOCK_VARIABLE];
  // Nothing that this process starts shall take the lock for its own.
  delete process.env[LOCK_VARIABLE];
  if (text === undefined || !/^\d+$/.test(text)) return undefined;
  const claim = resumeClaim(NUCLEUS, Number(text));
  resumedLockFd = claim?.lockFd;
  return claim;
}

/** Whether a claim was taken up from the program before, whose children are this program's now. */
export function isResumed({ lockFd }: Claim): boolean {
  return lockFd === resumedLockFd;
}

function refused(path: string, why: string, cause?: unknown): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `executing ${path} anew: asked for its version, ${why}. The agent that runs goes on.`,
    { cause },
  );
}
