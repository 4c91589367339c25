/**
 * Limits of memory, CPU and processes for one instance and everything that it starts.
 *
 * **The kernel enforces the limits** if the agent's control group (version 2) is delegated to it. Each limited instance
 * is spawned directly into its own group, so no early child escapes. A group that contains processes cannot enable
 * controllers for subgroups, so the agent first moves itself and its other processes into a leaf:
 *
 *     cell-nucleus.service/agent             the agent, and workers without limits
 *     cell-nucleus.service/hello@1.5f3a9c    one limited worker
 *
 * Turned down: version 1, which cannot be delegated safely; `systemd-run` for each worker, which needs a bus and root.
 *
 * **The agent enforces a limit** whose controller is unavailable. It polls the instance's processes ten times a second,
 * and kills all of them when they exceed a limit. It cannot limit CPU: pausing with SIGSTOP would ruin latencies, and a
 * crashed agent would leave the worker stopped. Turned down: `RLIMIT_AS` and `RLIMIT_DATA`, since the runtime reserves
 * gigabytes that it never touches; `RLIMIT_NPROC`, which counts all threads of a user and exempts root.
 *
 * **Lent instances** share the limits of their pool, and the agent does pause them for CPU (`lent_pool.ts`).
 * The confined instances of a capped application share a pool too.
 *
 * **Invariants.** The agent moves no process, creates no group and polls nothing before the first instance with a limit
 * starts. A limited instance leaves no process behind. If an instance is killed for a limit, its exit reason names that
 * limit.
 */
export { type Delegation, delegationOf, type DelegationProblem } from "./cgroup_delegation.ts";
export { controllersOver } from "./instance_cgroup.ts";
export { InstanceProcessTree } from "./instance_process_tree.ts";
export { type Enforcers, enforcersOf, unenforcedLimits } from "./enforcer_selection.ts";
export { Limiter } from "./limiter.ts";
export { MACHINE_OUT_OF_MEMORY } from "./limited_worker.ts";
