/**
 * The node agent: it keeps what was deployed on this machine running.
 *
 * **Three kinds of state.**
 * - The desired state is in `state.db` (`lib/agent/state`). It changes only by a request that was checked.
 * - The running processes are known by their locks in `run/` and their pids. Nobody has to write that down, and no
 *   crash falsifies it.
 * - The progress from one to the other, such as back-off, missed heartbeats or a candidate under observation, is in the
 *   memory of the core (`core/`) and may be lost. After a crash the agent reads the locks and the desired state, and
 *   goes on from there.
 *
 * **The core decides, this room acts.** `Supervisor` tells the core what happens. The core is a state machine without
 * I/O, and answers what to do: start, drain, kill, ping, promote. `Supervisor` has one timer and one queue, and
 * `process/` deals with the operating system.
 *
 * **Idle workers wake nobody.** They leave their heartbeats in shared memory, which one timer reads (`heartbeat_pages.ts`).
 *
 * **Durable first.** A request is checked, then stored, and only then told to the core. So an acknowledged request
 * survives power loss, and a full disk refuses the request and changes nothing that runs.
 *
 * **Calls do not pass through the agent.** Callers find instances by their locks. They ask the agent only where none
 * runs: to start one (`activation.ts`), or for a way to another node (`lib/agent/bridge`). While the agent is dead, everything
 * goes on. The next agent adopts the workers as they are (`adoption.ts`), after a crash as well as after an upgrade,
 * which executes the new binary in the place of the old one (`upgrade.ts`).
 *
 * **The agent is a service.** `AgentService` answers its API, whose schema is in `lib/service/agent_api`, and it is hosted as
 * a role (`lib/service/role`).
 */

export { runNucleus } from "./run_nucleus.ts";
