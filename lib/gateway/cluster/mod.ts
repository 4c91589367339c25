/**
 * The gateway's view of the cluster. `cluster_view.ts` follows the agent, and has the nodes and instances that all other parts
 * read. `user_services.ts` picks from that view the services that are no roles, for lists.
 */
export { type ClusterState, ClusterView } from "./cluster_view.ts";
export { UserServices } from "./user_services.ts";
