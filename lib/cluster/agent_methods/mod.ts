/**
 * The agent's methods about the cluster, as commands and processes call them (`ClusterApi`). `cluster_service.ts` answers them
 * from `Cluster`. `receive_package.ts` and `serve_node_logs.ts` serve commands at other nodes. The methods that need an authority
 * are in `../authorities/`.
 */
export { ClusterService } from "./cluster_service.ts";
