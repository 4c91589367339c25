/**
 * Ties the fleet (`lib/cluster/fleet`), which places kept services on nodes, to this node's supervisor.
 *
 * `FleetWiring` puts the pieces together. `OrderExecutor` carries the fleet's orders out as local deploys, with
 * packages and sealed settings from `FleetArtifacts`. `takeover.ts` remembers a deployment by hand until the kept
 * release that replaces it has been rolled out. `DeployChecks` validates a deploy to the cluster, and `PreviewService`
 * says what a deploy would change. `LocalCommandRedirect` sends methods such as `scale` and `stop` to the cluster when
 * they name a kept service, and `FailoverWait` holds callers back while an `exactly-one` service moves to another node.
 * `service_files.ts` says whether a service has files of its own, and `FirstFileWatcher` notices the first one. The
 * agent's methods for applications, secrets, hosts and species are answered here too.
 */
export { FleetWiring, heldBackOf } from "./fleet_wiring.ts";
