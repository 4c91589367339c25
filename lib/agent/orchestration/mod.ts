/**
 * Carries out on this node the orders of the fleet (`lib/fleet`), which places services on nodes. `FleetWiring`
 * puts the pieces of six folders together.
 *
 * - `orders/`: `OrderExecutor` carries the fleet's orders out as local deploys, with packages and sealed settings from
 *   `FleetArtifacts`. `orders/takeover.ts` remembers a node's own service until the release that replaces it has
 *   been rolled out. `DeployChecks` validates a deploy to the cluster, and `PreviewService` says what it would change.
 *   `LocalCommandRedirect` sends methods such as `scale` and `stop` to the cluster unless they name a node's own, and
 *   `FailoverWait` holds callers back while an `exactly-one` service moves to another node. `ServiceFiles` says
 *   whether a service has data: `DataSearch` defines it, and `DataWatch` notices the first file.
 * - `adoption/`: hands the cluster the services that this node still has as its own.
 * - `applications/`: the agent's methods for the history, the lock, the stages and the hosts of an application, and
 *   for the data that removed services leave.
 * - `images/`: the agent's methods for images, and the nodes that get a service's image before they need it.
 * - `secrets/`: the methods of `cell secret`, generated secrets, and the sealed settings of a node's own services.
 * - `species/`: which API versions are still called, and the sockets that steer generated clients between them.
 */
export { reasonToKeepData } from "./applications/removed_data_service.ts";
export { FleetWiring, heldBackOf } from "./fleet_wiring.ts";
export { peerSources } from "./images/peer_sources.ts";
