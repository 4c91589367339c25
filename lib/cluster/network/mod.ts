/**
 * What runs while the network is on. `network.ts` starts and stops the agent's port, the gossip (`start_gossip.ts`), the
 * connections to other agents and the published list of instances. These share `network_context.ts`, are tied together in
 * `component_factories.ts`, and follow changes of members in `member_change_handlers.ts`. `pipe_methods.ts` relays
 * connections. Events and the fleet use the network through `event_transport.ts` and `fleet_transport.ts`.
 * `published_facts_refresh.ts` checks every few seconds that the published facts of this node still hold: its
 * instances, its addresses, its clock.
 *
 * **Removing a node** is a statement that an authority signs and gossip spreads. Every agent that hears it closes what
 * is open to that node at once, and so do the processes beside that agent, which learn of it with a new certificate. A node
 * that hears of its own removal turns its network off.
 */
export { ClockJumpDetector } from "./clock_jump_detector.ts";
export type { EventTransport } from "./event_transport.ts";
export type { FleetTransport } from "./fleet_transport.ts";
export { Network } from "./network.ts";
export { networkCondition } from "./network_condition_report.ts";
