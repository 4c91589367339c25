/**
 * The one stream from an agent to a gateway, `feedGateway`. The agent sends the cluster, the sites and the certificates when
 * they change (`gateway_updates.ts`). The gateway keeps the latest of each, and reconnects (`agent_feed.ts`).
 *
 * **The gateway sends reports** with its public ports and the certificates that it has loaded. The agent answers each with an
 * update. So a report also confirms that the gateway's state is current, before it refuses an unknown host or challenge.
 *
 * **Invariants.**
 * - While the agent is absent or frozen, the gateway keeps its last sites and certificates.
 * - Only a gateway that reports itself as public gets private keys.
 * - Updates that a slow gateway has not read are merged, so the agent holds one.
 */
export { AgentFeed } from "./agent_feed.ts";
export { type FeedSource, gatewayUpdates } from "./gateway_updates.ts";
