/**
 * Polls the processes of all nodes, for `/metrics` and the dashboard.
 *
 * **The gateway pulls.** It reads this node's processes itself, so it needs no agent, and it asks the agents of the
 * other nodes, so they need no gateway. Sending histograms in every heartbeat and in gossip was rejected, because it
 * would cost even while nobody watches.
 *
 * **The interval depends on the viewers**: one second while a dashboard is open, and otherwise just enough for the last
 * hour's graphs. Each node is polled independently, so a node that hangs delays no other.
 */
export type { NodeReport } from "./node_report.ts";
export { type Call, type NodeFacts, NodeReportTracker } from "./node_report_tracker.ts";
export { PeerAgentConnection } from "./peer_agent_connection.ts";
export { ClusterPoller, POLLED_NODES_MAX, type SpanSource } from "./cluster_poller.ts";
