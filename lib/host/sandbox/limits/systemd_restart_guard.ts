import { join } from "node:path";
import type { Controller } from "./cgroup_delegation.ts";

/**
 * The pipe also closes when the agent executes its new binary. Its process then still has memory. The guard cannot look at
 * `exe` instead: the kernel hides that from a process with fewer capabilities.
 */
const SCRIPT = 'read line; read pages rest < "/proc/$1/statm"; [ "${pages:-0}" != 0 ] || echo "$2" > "$3"';

/** The garbage collector would close the pipe of a forgotten guard. */
const guards: Bun.Subprocess[] = [];

/**
 * Leaves a shell behind that switches the controllers of a unit's group off when this process dies.
 *
 * systemd starts the next agent in the unit's own group, which takes no process while it hands controllers on. Workers outlive
 * a crash and keep the group alive, so every restart would fail with 219/CGROUP. `DelegateSubgroup=` avoids that, but needs
 * systemd 254 and a change of the unit.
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
