/**
 * The agent's control channel to a runner, the process that runs a `cell exec` or `before_release` command. It is a
 * file of JSON lines in the sandbox's private folder. The agent locks the file, so the runner notices when the agent
 * dies. An extra pipe would have to pass through every sandbox launcher.
 */
import { closeSync, openSync, readSync, writeSync } from "node:fs";
import { KIB } from "../../base/mod.ts";
import { tryLockExclusive } from "../../host/sys/mod.ts";
import type { ExecControl, ExecRequest } from "../../service/agent_api/mod.ts";

/** The environment variable that holds a `TaskOrder` as JSON. */
export const TASK_VARIABLE = "CELL_TASK";

/** The instructions for the process that runs a `cell exec` or `before_release` command. */
export interface TaskOrder extends Pick<ExecRequest, "service"> {
  readonly command: readonly string[];
  readonly terminal?: ExecRequest["terminal"] | undefined;
  readonly package: string;
  readonly isBeforeRelease: boolean;
  /** Whether the command runs in a `TemporaryWorkingFolder` although it sees its own files. */
  readonly hasOwnFolder?: boolean;
  /** Whether all releases on this node have `open_files`, so that the command is intercepted before any worker has run. */
  readonly hasOpenFiles?: boolean;
  readonly controlFile: string;
}

/** Creates and locks the file through which the agent sends signals and terminal sizes to a running task. */
export function createControlFile(path: string): { send(control: ExecControl): void } & Disposable {
  const fd = openSync(path, "ax", 0o600);
  tryLockExclusive(fd);
  return {
    send: (control) => void writeSync(fd, `${JSON.stringify(control)}\n`),
    [Symbol.dispose]: () => closeSync(fd),
  };
}

/**
 * Returns a function that reads the messages since its last call. That function returns SIGKILL once the agent is gone.
 */
export function followControlFile(path: string): () => ExecControl[] {
  const fd = openSync(path, "r");
  const buffer = Buffer.alloc(4 * KIB);
  let rest = "";
  return () => {
    if (tryLockExclusive(fd)) return [{ signal: "SIGKILL" }];
    const lines = (rest + buffer.toString("utf8", 0, readSync(fd, buffer))).split("\n");
    rest = lines.pop()!;
    return lines.map((line) => JSON.parse(line) as ExecControl);
  };
}
