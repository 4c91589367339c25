/**
 * Polls the processes of all nodes: the source of `/metrics` and of the dashboard.
 *
 * **The gateway asks.** It reads this node's processes itself, so it needs no agent, and it asks the agents of the other
 * nodes, so they need no gateway. Turned down: buckets in every heartbeat and in gossip, which a cluster would pay for while
 * nobody looks.
 *
 * **It asks as often as somebody looks**: every second while a dashboard is open, else seldom, for the last hour's graphs.
 * Each node is polled on its own. A node that hangs delays no other.
 *
 * **Older nodes** have no method `readings`. Their calls and errors come from the heartbeats that their agents know.
 */
export type { NodeReport } from "./node_report.ts";
export { type Call, type NodeFacts, NodeReportTracker } from "./node_report_tracker.ts";
export { PeerAgentConnection } from "./peer_agent_connection.ts";
export { ClusterPoller, POLLED_NODES_MAX, type SpanSource } from "./cluster_poller.ts";
