/**
 * The agent's own process: its start, signals, shutdown and upgrade.
 *
 * **The agent is a service.** `hostAgent` serves it as a role (`lib/service/role`). `Agent.start` opens the state, and
 * `AgentParts` puts the other parts together. `PeerAgentAdapter` connects the agent with `lib/cluster`, and
 * `EventHubAdapter` with `lib/events`. `domains_adapter.ts` and `notify_adapter.ts` connect it with the certificates
 * and the notifications of `lib/gateway`, and `delegation_adapter.ts` with the delegated name.
 * The agent also deploys the gateway that `node.toml` asks for
 * (`gateway_autodeploy.ts`), and signs an author's weekly `alive` record for the registry
 * (`publisher_keepalive_timer.ts`).
 *
 * **The last public node can be replaced.** `replacement_adapter.ts` keeps spare copies of its certificates, and
 * `public_node_loss.ts` has the findings about its loss.
 *
 * **The parts have one order.** `phases.ts` declares it, with the reason for each place. `Lifecycle` follows it upward to
 * start and to resume, and downward to pause for an upgrade, to stop, and to give way to another agent. A new part is
 * built in `AgentParts`, and listed in a phase after those that it relies on.
 *
 * **Parts answer the methods.** Each method has one part, unless a second one lists it in `overrides`; anything else is an error
 * at the start. `lazy_part.ts` stands for a part whose code the first call loads.
 *
 * **An upgrade** executes the new binary in the place of the old one (`binary_upgrade.ts`).
 *
 * **A hung agent** replaces itself if a data disk is the cause (`../hung_disks`). Otherwise systemd replaces it
 * (`systemd_watchdog.ts`).
 */
export { runNodeAgent } from "./run_node_agent.ts";
