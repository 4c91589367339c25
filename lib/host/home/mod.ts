/**
 * The home, `$CELL_HOME`: the folder that all of one user's Cell processes on a machine share, and the files in it.
 *
 *     node.toml     this node's id, name, location and network settings      node_config/
 *     run/          a lock and a socket for each name that is served         service_names/
 *     keys/         the user's secret and the node's identity                local_secret.ts
 *     mounts/       the mount points of the services' data folders           data_disk.ts
 *     packages/ images/ logs/ data/ copies/ cache/ state.db                  home_paths.ts has the paths
 *
 * **A name is a lock.** A process that serves NAME holds a lock (flock) on `run/NAME.lock`. The kernel grants it to
 * exactly one of any number of racing processes, and releases it however the process dies. `run/NAME.sock` is only
 * where the owner listens; a socket without an owner was left by a crash, and the next lookup removes it. Turned down:
 * the bound socket as the claim, because a crash leaves it behind and another process can bind between the check and
 * the removal; and pid files, because pids are reused.
 *
 * **Instances have numbers.** An instance of a deployed service holds `NAME@N` in the same way. Its lock file names the
 * species and the release, so a caller can find the running instances from the folder alone, even while the agent is
 * dead. A name is held either by one process or by numbered instances, never both, so an experiment with `cell run`
 * cannot take some of a deployed service's calls.
 *
 * **A sandboxed worker cannot write `run/`.** The agent links the worker's lock and socket into that folder
 * (`service_names/sandboxed_name_files.ts`).
 *
 * **Claims are monitored** (`service_names/claim_monitor.ts`). An owner checks its lock every few seconds. It restores
 * removed files, and detects when another process has its name or the home is gone: a service that callers cannot find
 * must stop.
 *
 * **The service of a process** (`service_names/process_ancestry.ts`). A process belongs to the service whose lock it
 * holds, or that started it. A process that finishes its last calls after releasing the lock holds a marker file, which
 * is also a lock (`service_names/process_instance_marker.ts`). Only information from the kernel is trusted, never a
 * process's own claims.
 *
 * **Folders are private.** Everything is created with access for the owner only. A folder that other users can read is
 * made private, and a folder that they could have modified is refused.
 *
 * **`node.toml` belongs to the user.** `cell init` writes it once, to a temporary file that it then links into place,
 * so two processes that initialize the same home agree. Commands add keys, but never change them. An invalid value
 * causes an error that names the key.
 */
export { claimInstance, claimName, inheritClaim, resumeClaim } from "./service_names/claim_name.ts";
export { assertDiskAnswers, checkDataDisk, dataFolderNames, hungDiskOf, isDataDiskMissing } from "./data_disk.ts";
export { isUnrestored, UNRESTORED_FILE } from "./unrestored_data.ts";
export { assertAnswers, type HungDisk, hungDiskAt, hungDisks, isHungMountPoint, setHungDisk } from "./hung_disks.ts";
export { unwatchFolder, watchedFolders, watchedFoldersChanged, watchFolder } from "./watched_folders.ts";
export { restrictSecretFiles } from "./restrict_secret_files.ts";
export * from "./service_names/process_ancestry.ts";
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
  assetFolder,
  assetFolders,
  bundlesFolder,
  cacheDirectory,
  copiesFolder,
  COPY_ID_FILE,
  dataDirectory,
  dhtKeyFile,
  droppedHostsFile,
  errorPageFile,
  EVENTS_FILE,
  eventsFolder,
  existingRunDirectory,
  HERE_SUFFIX,
  home,
  hostedAuthorFile,
  imagesDirectory,
  KEY_DATABASE_SUFFIX,
  KEYS_FOLDER,
  keysDirectory,
  lendingsFile,
  logsDirectory,
  nodeFile,
  notifyFile,
  octal,
  openPortFile,
  ownAuthorFile,
  packagesDirectory,
  portOwnerFile,
  recordsFile,
  registryDirectory,
  restoredEventsFolder,
  runDataDirectory,
  runDirectory,
  RUNS_FILE,
  sealedFolder,
  socketFile,
  stateFile,
  storeSnapshotFile,
  uncopiedFolder,
  usedServicesDirectory,
  visitMarkFile,
  volumeFolder,
} from "./home_paths.ts";
export * from "./node_config/node_keys.ts";
export { ADDRESS_RANGE, type ListenAddress } from "./node_config/node_value_types.ts";
export { isHost, meaningsOf, parseHostPort } from "./node_config/host_port.ts";
export { initHome, type InitResult, isHomeReadOnly, nodeIdOfHost } from "./init_home.ts";
export * from "./service_names/instance_id.ts";
export { readJson, writeJson } from "./json_file.ts";
export { localSecret } from "./local_secret.ts";
export { ClaimMonitor } from "./service_names/claim_monitor.ts";
export * from "./service_names/name_validation.ts";
export { isAlive, openLocked } from "./service_names/name_lock.ts";
export { withSetting } from "./node_config/insert_setting.ts";
export { nodeFileText, type NodeSettings, parseNodeFile, readNodeFile } from "./node_config/node_file.ts";
export { readNodeWeight } from "./node_config/node_weight.ts";
export { ENDLESS_MS, NO_LEASE, type Permit, PermitFile } from "./singleton_permit_file.ts";
export { SYNC_PERMIT_MS, SyncPermit } from "./sync_permit.ts";
export { markProcess } from "./service_names/process_instance_marker.ts";
export { systemHomes } from "./system_agent_homes.ts";
export { LocklessOwners } from "./service_names/lockless_owner_lookup.ts";
export * from "./service_names/sandboxed_name_files.ts";
export * from "./sandbox_environment.ts";
export { currentStage, ownStage, STAGE_VARIABLE, stageVariables } from "./own_stage.ts";
export { appVariables, ownApp, ownScope, PREFIXED_VARIABLE } from "./own_app.ts";
export * from "./scope_records.ts";
export { mountPointOf } from "./mount_point.ts";
export { type AppCap, CPU, MEMORY } from "./node_config/limit_types.ts";
export { ipVersion } from "./node_config/ip_version.ts";
