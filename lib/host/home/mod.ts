/**
 * `$CELL_HOME`, the folder that all of one user's Cell processes on a machine share, and what its files mean.
 *
 *     node.toml     who this node is: id, name, location, network settings   node_config/
 *     run/          a lock and a socket for each name that is served         service_names/
 *     keys/         the user's secret and the node's identity                local_secret.ts
 *     mounts/       the disks that the folders of services lie on            data_disk.ts
 *     packages/ logs/ data/ cache/ state.db                                  home_paths.ts has the paths
 *
 * **A name is a lock.** A process that serves NAME holds a lock (flock) on `run/NAME.lock`. The kernel gives it to exactly
 * one of any number of processes that start at the same instant, and takes it back from a process that dies in any way.
 * `run/NAME.sock` only says where the owner listens; a socket without an owner was left by a crash, and the next process
 * that looks removes it. Turned down: the bound socket as the claim, because a crash leaves it behind and another process
 * can bind between the check and the removal; and pid files, because pids are used again.
 *
 * **Instances have numbers.** An instance of a deployed service holds `NAME@N` in the same way. Its lock file names the
 * species and the release, so one look into the folder tells a caller what runs and where, even while the agent is dead. A
 * name is held whole or by instances, never both: an experiment with `cell run` cannot take over a part of the calls.
 *
 * **A sandboxed worker cannot write `run/`.** The agent gives its lock and its socket their names
 * (`service_names/sandboxed_name_files.ts`).
 *
 * **Claims are monitored** (`service_names/claim_monitor.ts`). An owner checks its lock every few seconds. It puts
 * removed files back, and hears when another process has its name or the home is gone: a service that nobody can find
 * must not run on.
 *
 * **The service of a process** (`service_names/process_ancestry.ts`). A process belongs to the service whose lock it
 * holds, or that has started it. One that finishes its last calls without the lock leaves a mark, which is a lock too
 * (`service_names/process_instance_marker.ts`). The kernel's word counts, never what a process says of itself.
 *
 * **Folders are closed.** Everything is created for its owner alone. A folder that other users could read is closed, and one
 * that they could have changed is refused.
 *
 * **`node.toml` belongs to people.** `cell init` writes it once, beside its place, and links it there, so two processes that
 * lay out one home agree. Commands add keys, and change none. A value that cannot be understood is an error that names the key.
 */
export { claimInstance, claimName, inheritClaim, resumeClaim } from "./service_names/claim_name.ts";
export { checkDataDisk, isDataDiskMissing } from "./data_disk.ts";
export { restrictSecretFiles } from "./restrict_secret_files.ts";
export {
  markDescendants,
  markSandboxed,
  sandboxOfProcess,
  serviceOfProcess,
} from "./service_names/process_ancestry.ts";
export type { Claim, ClaimState, InstanceOrigin } from "./service_names/held_claim.ts";
export {
  instanceOfProcess,
  isListening,
  type NameOwner,
  nameOwners,
  ownerOf,
  ownersOf,
  servedNames,
} from "./service_names/name_owners.ts";
export { sudoCommand } from "./sudo_command.ts";
export {
  cacheDirectory,
  copiesFolder,
  dataDirectory,
  dhtKeyFile,
  eventsFolder,
  existingRunDirectory,
  HERE_SUFFIX,
  home,
  keysDirectory,
  logsDirectory,
  nodeFile,
  notifyFile,
  ownAuthorFile,
  packagesDirectory,
  recordsFile,
  registryDirectory,
  runDirectory,
  sealedFolder,
  stateFile,
} from "./home_paths.ts";
export {
  EVERY_NODE,
  GATEWAY_DEFAULTS,
  type GatewaySettings,
  GOSSIP_PORT,
  NETWORK_DEFAULTS,
  type NetworkSettings,
  NODE_KEYS,
  NODE_PORT,
  REGISTRY_DEFAULTS,
  type RegistrySettings,
} from "./node_config/node_keys.ts";
export type { ListenAddress } from "./node_config/node_value_types.ts";
export { isHost, meaningsOf, parseHostPort } from "./node_config/host_port.ts";
export { initHome, type InitResult, isHomeReadOnly, nodeIdOfHost } from "./init_home.ts";
export {
  compareInstances,
  formatInstanceId,
  INSTANCE_NUMBER_MAX,
  type InstanceId,
  INSTANCES_MAX,
  isStandIn,
  parseInstanceId,
  STAND_IN_NUMBERS,
} from "./service_names/instance_id.ts";
export { readJson, writeJson } from "./json_file.ts";
export { localSecret } from "./local_secret.ts";
export { ClaimMonitor } from "./service_names/claim_monitor.ts";
export {
  assertServiceName,
  assertUserServiceName,
  isServiceName,
  NUCLEUS,
  serviceNameOf,
} from "./service_names/name_validation.ts";
export { openLocked } from "./service_names/name_lock.ts";
export { withSetting } from "./node_config/insert_setting.ts";
export { nodeFileText, type NodeSettings, parseNodeFile, readNodeFile } from "./node_config/node_file.ts";
export { readNodeWeight } from "./node_config/node_weight.ts";
export { type Permit, PermitFile } from "./singleton_permit_file.ts";
export { markProcess } from "./service_names/process_instance_marker.ts";
export { systemHomes } from "./system_agent_homes.ts";
export { LocklessOwners } from "./service_names/lockless_owner_lookup.ts";
export {
  hideSocket,
  holdOwnLock,
  isNameShown,
  ownLock,
  ownSocket,
  publishName,
  showSocket,
  withdrawName,
} from "./service_names/sandboxed_name_files.ts";
export {
  NETWORK_VARIABLE,
  OWN_FOLDER_VARIABLE,
  ownFolder,
  ownNetwork,
  relaySocket,
  SANDBOX_VARIABLE,
} from "./sandbox_environment.ts";
export { currentStage, ownStage, STAGE_VARIABLE, stageVariables } from "./own_stage.ts";
export { hasStages, recordedStage, recordStage, servicesBeforeStages } from "./stage_records.ts";
