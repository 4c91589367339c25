import { join } from "node:path";
import type { Controller } from "./cgroup_delegation.ts";

/**
 * The shell script of `guardRestart`. It waits for its pipe from the agent to close. That also happens when the agent
 * executes a new binary, so the script checks whether the agent's process still has memory. It cannot check `exe`,
 * which the kernel hides from a process with fewer capabilities.
 */
const SCRIPT = 'read line; read pages rest < "/proc/$1/statm"; [ "${pages:-0}" != 0 ] || echo "$2" > "$3"';

/** Keeps the shells of `guardRestart` referenced, because the garbage collector would otherwise close their pipes. */
const guards: Bun.Subprocess[] = [];

/**
 * Starts a shell that disables the controllers of the unit's group when this process dies.
 *
 * systemd starts the next agent in the unit's own group, which accepts no process while controllers are enabled for its
 * subgroups. Workers outlive a crash and keep the group alive, so every restart would fail with 219/CGROUP.
 * `DelegateSubgroup=` avoids that, but needs systemd 254 and a change to the unit.
 */
export function guardRestart(folder: string, controllers: readonly Controller[]): void {
  if (!folder.endsWith(".service")) return;
  const disabling = controllers.map((controller) => `-${controller}`).join(" ");
  const args = [String(process.pid), disabling, join(folder, "cgroup.subtree_control")];
  const guard = Bun.spawn(["/bin/sh", "-c", SCRIPT, "cell-restart-guard", ...args], {
    cwd: "/",
    env: {},
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  guard.unref();
  guards.push(guard);
}
