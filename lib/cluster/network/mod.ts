/**
 * The components that run while the network is on. `network.ts` starts and stops the agent's port, the gossip
 * (`start_gossip.ts`), the connections to other agents and the published list of instances. They share its base
 * class in `network_context.ts`, are wired together in `component_factories.ts`, and react to membership changes in
 * `member_change_handlers.ts`. `pipe_methods.ts` relays connections. Events and the fleet use the network through
 * `event_transport.ts` and `fleet_transport.ts`. `published_facts_refresh.ts` checks every few seconds for changes of
 * this node's instances, addresses and clock.
 *
 * **Removing a node.** An authority signs a revocation, and gossip spreads it. Every agent that receives it closes its
 * connections to the removed node at once. So do the agent's local processes, which receive the revocation with a new
 * certificate. A node that learns of its own removal turns its network off.
 */
export { ClockJumpDetector } from "./clock_jump_detector.ts";
export type { BundleTransport } from "./bundle_transport.ts";
export type { EventTransport } from "./event_transport.ts";
export type { FleetTransport } from "./fleet_transport.ts";
export { Network } from "./network.ts";
export { networkCondition, type NetworkFacts, networkFindings } from "./network_condition_report.ts";
