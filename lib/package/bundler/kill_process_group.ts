/** Kills a child that was started as `detached`, and the processes that it has started. */
export function killProcessGroup(leader: number): void {
  try {
    process.kill(-leader, "SIGKILL");
  } catch {
    // No process is left.
  }
}
