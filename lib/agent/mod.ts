/**
 * The node agent, which keeps the services of this machine running. Its command and its service are named `nucleus`.
 *
 * **There are three kinds of state.**
 * - The node's desired state is in `state.db` (`lib/state`). Only validated requests change it: the fleet's orders
 *   (`lib/fleet`), and commands for the node's own services, such as roles.
 * - The running processes are known by their locks in `run/` and their pids. The kernel maintains those, so they stay
 *   correct after any crash.
 * - The progress toward the desired state, such as back-off, missed heartbeats or a candidate under observation, is in
 *   the memory of the core (`core/`) and may be lost. After a crash the agent reads the locks and the desired state,
 *   and continues from there.
 *
 * `docs/internals/life-of-a-deploy.md` follows a deploy through the parts.
 *
 * **Changes are stored first.** A request is validated, then stored, and only then passed to the core. So an
 * acknowledged request survives a power loss. On a full disk the request fails and running services are unaffected.
 *
 * **Calls do not pass through the agent.** Callers find instances by their locks. They ask the agent only if no
 * instance runs: to start one (`supervisor/activation_waiters.ts`), or for a bridge to another node (`socket_bridge/`).
 * Services keep running while the agent is down. The next agent adopts the workers (`supervisor/worker_adoption.ts`),
 * after a crash as well as after an upgrade.
 *
 * **The parts.** Each imports only parts that stand above it in this list.
 *
 *     core/           the state machine, without I/O, that decides which processes run
 *     crash_log/      finds in an instance's log why it ended
 *     socket_bridge/  a Unix socket for a service on another node
 *     images/         gets container images from other nodes and from registries
 *     process/        starts, signals and finds the workers' processes
 *     deployed/       the deployed services and their settings, in memory
 *     tasks/          runs one command as a process of a service: `cell exec`, `before_release`
 *     autoscaler/     sets the number of instances by the load
 *     supervisor/     passes events to the core, and performs its effects
 *     services/       deploys services on this node, and reports their status
 *     hung_disks/     replaces an agent whose data disk hangs, and keeps the next one away from that disk
 *     health/         collects the node's findings, for `cell health` and the dashboard
 *     history/        records what the node does and sees, for `cell history`
 *     rights/         the grants of people, and the table by which their calls are decided
 *     runs/           lists and changes the runs of workflows, and wakes their services
 *     api/            the handlers of the agent's RPC methods
 *     ownership/      decides, without I/O, whether this node may run a service and own its data
 *     copies/         keeps this node's copies of services' data, and follows that decision
 *     stages/         gives stages the data of production and shared secrets, and removes those that expire
 *     orchestration/  carries out the fleet's orders on this node
 *     open_network/   hosts, lends, seeds and calls services on the open network
 *     upgrade/        replaces the binary, and rolls the node back if that fails
 *     daemon/         the agent's own process, which puts the other parts together
 */

export { runNodeAgent } from "./daemon/mod.ts";
