import { succeeds } from "../../base/mod.ts";

/** Kills a child that was started as `detached`, and the processes that it has started. */
export function killProcessGroup(leader: number): void {
  // This fails if no process is left.
  succeeds(() => process.kill(-leader, "SIGKILL"));
}
