import { systemCall } from "../ffi/system_call.ts";

const PR_SET_NAME = 15;

/** The name of a worker that has been told to end. A new agent tells it by that from one that is starting. */
export const DRAINING_NAME = "cell-draining";

/** Sets the name that `processEntry` and `top` show for this process: 15 bytes at most. Linux only. */
export function setProcessName(name: string): void {
  if (process.platform !== "linux") return;
  systemCall("naming the process", "prctl", PR_SET_NAME, new TextEncoder().encode(`${name}\0`));
}
