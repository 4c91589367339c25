/**
 * `$CELL_HOME`, the folder that all of one user's Cell processes on a machine share, and what its files mean.
 *
 *     node.toml     who this node is: id, name, place, network settings      node_file.ts
 *     run/          a lock and a socket for each name that is served         name_lock.ts, claim.ts, holders.ts
 *     keys/         the user's secret and the node's identity                local_secret.ts
 *     packages/ logs/ data/ cache/ state.db swaps.json scaling.json          home.ts has the paths
 *
 * **A name is a lock.** A process that serves NAME holds a lock (flock) on `run/NAME.lock`. The kernel gives it to exactly
 * one of any number of processes that start at the same instant, and takes it back from a process that dies in any way.
 * `run/NAME.sock` only says where the holder listens; a socket without a holder was left by a crash, and the next process
 * that looks removes it. Turned down: the bound socket as the claim, because a crash leaves it behind and another process
 * can bind between the check and the removal; and pid files, because pids are used again.
 *
 * **Instances have numbers.** An instance of a deployed service holds `NAME@N` in the same way. Its lock file names the
 * species and the release, so one look into the folder tells a caller what runs and where, even while the agent is dead. A
 * name is held whole or by instances, never both: an experiment with `cell run` cannot take over a part of the calls.
 *
 * **A sandboxed worker cannot write `run/`.** The agent gives its lock and its socket their names (`lent_name.ts`).
 *
 * **Names are kept** (`name_keeper.ts`). A holder looks at its lock every few seconds. It puts removed files back, and hears
 * when another process has its name or the home is gone: a service that nobody can find must not run on.
 *
 * **The service of a process** (`descent.ts`). A process belongs to the service whose lock it holds, or that has
 * started it. One that finishes its last calls without the lock leaves a mark, which is a lock too (`process_mark.ts`).
 * The kernel's word counts, never what a process says of itself.
 *
 * **Folders are closed.** Everything is created for its owner alone. A folder that other users could read is closed, and one
 * that they could have changed is refused.
 *
 * **`node.toml` belongs to people.** `cell init` writes it once, beside its place, and links it there, so two processes that
 * lay out one home agree. Nothing rewrites it later. A value that cannot be understood is an error that names the key.
 */
export { claimInstance, claimName, inheritClaim, resumeClaim } from "./claim.ts";
export { closeSecrets } from "./close_secrets.ts";
export { markDescendants, markSandboxed, sandboxOfProcess, serviceOfProcess } from "./descent.ts";
export type { Claim, InstanceOrigin, Standing } from "./held_claim.ts";
export { type Holder, holderOf, holders, holdersOf, instanceOfProcess, isListening, servedNames } from "./holders.ts";
export { commandAs } from "./command_as.ts";
export {
  cacheDirectory,
  dataDirectory,
  dhtKeyFile,
  eventsFolder,
  existingRunDirectory,
  HERE_SUFFIX,
  home,
  keysDirectory,
  logsDirectory,
  ownAuthorFile,
  packagesDirectory,
  recordsFile,
  registryDirectory,
  runDirectory,
  scalingFile,
  sealedFolder,
  stateFile,
  swapsFile,
  takeoversFile,
} from "./home.ts";
export { GATEWAY_DEFAULTS, GATEWAY_KEYS, type GatewaySettings, type ListenAddress } from "./gateway_table.ts";
export { isHost, meaningsOf, parseHostPort } from "./host_port.ts";
export { initHome, type InitResult, isHomeReadOnly, nodeIdOfHost } from "./init_home.ts";
export {
  compareInstances,
  formatInstanceId,
  INSTANCE_NUMBER_MAX,
  type InstanceId,
  INSTANCES_MAX,
  parseInstanceId,
} from "./instance_id.ts";
export { localSecret } from "./local_secret.ts";
export { NameKeeper } from "./name_keeper.ts";
export { assertServiceName, assertUserServiceName, isServiceName, NUCLEUS, serviceNameOf } from "./valid_names.ts";
export {
  EVERY_NODE,
  GOSSIP_PORT,
  NETWORK_DEFAULTS,
  NETWORK_KEYS,
  type NetworkSettings,
  NODE_PORT,
} from "./network_settings.ts";
export { openLocked } from "./name_lock.ts";
export { type NodeSettings, readNodeFile } from "./node_file.ts";
export { type Permit, PermitFile } from "./permit_file.ts";
export { markProcess } from "./process_mark.ts";
export { REGISTRY_DEFAULTS, type RegistrySettings } from "./registry_table.ts";
export { systemHomes } from "./system_homes.ts";
export { isTable, TomlFile, type TomlTable } from "./toml_file.ts";
export { UnlockedHolders } from "./unlocked_holders.ts";
export {
  hideSocket,
  holdOwnLock,
  isNameShown,
  lendName,
  ownLock,
  ownSocket,
  showSocket,
  takeNameBack,
} from "./lent_name.ts";
export {
  NETWORK_VARIABLE,
  OWN_FOLDER_VARIABLE,
  ownFolder,
  ownNetwork,
  relaySocket,
  SANDBOX_VARIABLE,
} from "./own_folder.ts";
