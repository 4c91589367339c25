/**
 * The gateway's view of the cluster. `cluster_view.ts` follows the agent, and has the nodes and instances that all
 * other parts read. `user_services.ts` selects the services that are not built-in roles, for listings.
 */
export { type ClusterState, ClusterView } from "./cluster_view.ts";
export { UserServices } from "./user_services.ts";
