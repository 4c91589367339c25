/**
 * Limits of memory, CPU and processes for one instance and everything that it starts.
 *
 * **The kernel enforces them** where the agent's control group (version 2) is delegated to it. Each limited instance is born in a
 * group of its own, so no early child escapes. A group with processes cannot hand controllers on, so the agent first moves
 * itself and its other processes into a leaf:
 *
 *     cell-nucleus.service/agent             the agent, and workers without limits
 *     cell-nucleus.service/hello@1.5f3a9c    one limited worker
 *
 * Turned down: version 1, which cannot be delegated safely; `systemd-run` for each worker, which needs a bus and root.
 *
 * **The agent enforces them** for each controller that it does not have. It looks at the instance's processes ten times a second
 * and kills all of them when they are over a limit. CPU is not limited then. Turned down: `RLIMIT_AS` and `RLIMIT_DATA`, since
 * the runtime reserves gigabytes that it never touches; `RLIMIT_NPROC`, which counts all threads of a user and spares root.
 *
 * **Invariants.** Nothing is moved, made or watched before the first instance with a limit starts. A limited instance leaves no
 * process behind. An instance that was ended for a limit has that limit as its reason.
 */
export { type Delegation, delegationOf, type DelegationProblem } from "./cgroup_delegation.ts";
export { controllersOver } from "./instance_cgroup.ts";
export { InstanceProcessTree } from "./instance_process_tree.ts";
export { type Enforcers, enforcersOf, unenforcedLimits } from "./enforcer_selection.ts";
export { Limiter } from "./limiter.ts";
