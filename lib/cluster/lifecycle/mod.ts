/**
 * Turns the network on and off. The first token or join turns it on (`cluster.ts`), `cluster.json` remembers that, and `leave`
 * turns it off. Such changes happen one after the other, and none begins while the agent is ending (`serial_queue.ts`). When
 * the network cannot be turned on, the agent does everything else and tries again (`retry_timer.ts`).
 * `../network/network_condition_report.ts` tells why it is off, and how a membership ended.
 *
 * `cluster_overview.ts` gives callers the status, the members and the instances, also while the network is off. Each instance
 * comes with the estimated round trip to its node.
 */
export { Cluster, hasHadNetwork } from "./cluster.ts";
