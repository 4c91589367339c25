/**
 * Service discovery. `chooseDirectory` gives a client its `Directory`: `MachineDirectory` for this machine,
 * `BridgedDirectory` for a runtime that has only Unix sockets, or one from `../network/` or `../federation/`. `listInstances`
 * lists all that runs on this machine.
 *
 * **Finding a service.** A client lists the instances of a name through a `Directory`, chooses one of them (`lib/rpc/routing`)
 * and calls it directly. `../network/` adds the instances of other nodes.
 * - A name that is held but accepts no connections belongs to a service that is starting. The client waits, within its
 *   deadline.
 * - When nobody runs the service, the client asks the node agent to start an instance, once for all callers that wait
 *   (`start_on_demand.ts`).
 * - Without an agent, or for a name that the agent does not know, the call fails with NOT_FOUND at once. A client that
 *   has reached the service before gives a restart two seconds.
 * - When no node has the service, the error names the nodes that could not be asked
 *   (`lib/rpc/routing/errors/service_not_found.ts`).
 */
export { canaryLink, KEPT_SPECIES_SUFFIX, readKeptSpecies } from "./kept_species_file.ts";
export { activateOn } from "./start_on_demand.ts";
export { BridgedDirectory, openBridge } from "./bridged_directory.ts";
export { chooseDirectory } from "./choose_directory.ts";
export { type Instance, listInstances } from "./list_instances.ts";
export { type MachineAccess, MachineDirectory } from "./local_directory.ts";
export { remoteNode, useRemoteNode } from "./remote_node.ts";
