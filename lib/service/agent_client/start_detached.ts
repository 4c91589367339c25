import { fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { CellError, KIB, MS, retryWithin } from "../../base/mod.ts";
import { home, logsDirectory, PREFIXED_VARIABLE, STAGE_VARIABLE } from "../../host/home/mod.ts";
import { ownedFile, QUIET_ALLOCATOR } from "../../host/sys/mod.ts";
import type { NodeStatus } from "../agent_api/mod.ts";
import { askStatus } from "./connect_to_agent.ts";
import { PROCESS_TITLE } from "./process_title.ts";

const LOG_MODE = 0o600;
/** The polling interval while an agent starts. */
const POLL_MS = 10 * MS;
/** The maximum amount of a failed agent's output that is shown. */
const COMPLAINT_BYTES_MAX = 4 * KIB;
/** The errors of an agent that is not there yet, or is too busy to answer within a connection's own timeout. */
const NO_ANSWER: readonly string[] = ["UNAVAILABLE", "DEADLINE_EXCEEDED"];

const KILLED = "It was killed, perhaps by the kernel because memory is short";

/** An agent that was started and may not answer yet. */
export interface StartedAgent {
  readonly pid: number;
  /** Whether the agent's process has exited. */
  hasEnded(): boolean;
  /** Returns the last part of the output that the agent has written since it was started. */
  output(): string;
}

/**
 * Starts the agent in a session of its own, so that it outlives the terminal: `command` is what runs it in the
 * foreground. What it prints is appended to `logs/nucleus.log`.
 */
export function startDetached(command: readonly string[]): StartedAgent {
  const path = join(logsDirectory(), "nucleus.log");
  const log = openSync(path, "a", LOG_MODE);
  using _ = ownedFile(log);
  const { size } = fstatSync(log);
  const child = Bun.spawn([...command], {
    argv0: PROCESS_TITLE,
    cwd: "/",
    // Pass an absolute CELL_HOME, since the agent runs in a different directory.
    env: {
      ...QUIET_ALLOCATOR,
      ...process.env,
      CELL_HOME: home(),
      [STAGE_VARIABLE]: undefined,
      [PREFIXED_VARIABLE]: undefined,
    },
    stdin: "ignore",
    stdout: log,
    stderr: log,
    detached: true,
  });
  child.unref();
  return {
    pid: child.pid,
    hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    output: () => child.signalCode === "SIGKILL" ? KILLED : textFrom(path, size),
  };
}

/**
 * Waits until the agent answers. Throws FAILED_PRECONDITION with the agent's output if `started` has exited and no
 * other agent answers, and DEADLINE_EXCEEDED on timeout.
 */
export async function waitForAgent(timeoutMs: number, started?: StartedAgent): Promise<NodeStatus> {
  const endMs = performance.now() + timeoutMs;
  let hasEnded = false;
  const ask = (): Promise<NodeStatus> => {
    hasEnded = started?.hasEnded() === true;
    return askStatus(Math.max(1, endMs - performance.now()));
  };
  return await retryWithin(Infinity, ask, (error) => {
    if (!(error instanceof CellError) || !NO_ANSWER.includes(error.code)) return false;
    if (hasEnded && error.code === "UNAVAILABLE") {
      throw new CellError("FAILED_PRECONDITION", `starting the agent: it ended. ${started!.output()}`);
    }
    if (performance.now() >= endMs) {
      throw new CellError("DEADLINE_EXCEEDED", `the agent did not answer within ${timeoutMs} ms`, { cause: error });
    }
    return true;
  }, { intervalMs: POLL_MS });
}

/**
 * Returns a file's text after `offset`, or from its start if the file has been rotated since. Only the last
 * `COMPLAINT_BYTES_MAX` bytes are returned.
 */
function textFrom(path: string, offset: number): string {
  const fd = openSync(path, "r");
  using _ = ownedFile(fd);
  const { size } = fstatSync(fd);
  const start = Math.max(size < offset ? 0 : offset, size - COMPLAINT_BYTES_MAX);
  const bytes = new Uint8Array(size - start);
  return new TextDecoder().decode(bytes.subarray(0, readSync(fd, bytes, 0, bytes.length, start))).trim();
}
