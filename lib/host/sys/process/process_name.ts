import { systemCall } from "../ffi/system_call.ts";

const PR_SET_NAME = 15;

/** The process name of a draining worker. A new agent uses it to tell such a worker from one that is starting. */
export const DRAINING_NAME = "cell-draining";

/** Sets the name that `processEntry` and `top` show for this process: 15 bytes at most. Linux only. */
export function setProcessName(name: string): void {
  if (process.platform !== "linux") return;
  systemCall("naming the process", "prctl", PR_SET_NAME, new TextEncoder().encode(`${name}\0`));
}
