/**
 * Both ends of a service. `server/serve.ts` serves the exports of a loaded file, and the client finds an instance by
 * the service's name. `lib/host/home` explains how a process holds a name, and which service a process belongs to.
 *
 *     scaling_rules/  scaling rules as people write them
 *     http_settings/  `[cell.http]` as one value, for workers and gateways
 *     proxy_protocol/ HTTP requests, WebSockets and TCP connections as calls
 *     agent_api/      the methods and types of the node agent
 *     errors/         errors of user code as text
 *     process/        the own service's name, uncaught errors, signal handlers
 *     network/        instances of other nodes
 *     open_port/      the clients of a machine's port in the open network
 *     federation/     services of other clusters
 *     discovery/      from a name to its instances
 *     client/         clients of a service by its name
 *     access/         who may call
 *     people/         where a grant holds, and who has made the current call
 *     server/         serves handlers under a name, and drains
 *     assets/         the files of a web application that have a hash in their name
 *     http/           answers HTTP requests by a program, a `fetch` export or static files
 *     loader/         reads, compiles and imports a user's file
 *     tcp/            TCP connections as calls, at both ends
 *     program/        starts and watches a foreign program, or an entry with a port
 *     publishing/     publishes events from a user's process
 *     runner/         runs a file as a service or as a script
 *     role/           built-in services
 *     agent_client/   connects to an agent, or starts one
 *     findings/       what can be wrong, by code, and what follows from it
 *     history/        a node's journal, and the timeline of all nodes
 *     inspect/        the processes of this machine, for `cell ps` and `cell top`
 *     watch/          `cell run --watch`, and the file watcher that `cell dev` shares
 */
export {
  assertOwnSandbox,
  assertStageReaches,
  confinementOf,
  isAllowed,
  isSandboxed,
  networkOfAddress,
  originOf,
  parseAccessList,
  sharesWith,
  stageOfPeer,
  stageRefusal,
  unconfinedError,
} from "./access/mod.ts";
export {
  canaryLink,
  chooseDirectory,
  KEPT_SPECIES_SUFFIX,
  listInstances,
  readKeptSpecies,
  useRemoteNode,
} from "./discovery/mod.ts";
export { errorText, ownerOfPortIn, userFrames } from "./errors/mod.ts";
export {
  callHandlersAfter,
  describeFailure,
  endProcess,
  failedStart,
  fillTemplates,
  guardStart,
  onEndingSignal,
  OPENING_MS,
  ownService,
  setOwnService,
  watchSignalHandlers,
} from "./process/mod.ts";
export * from "./runner/mod.ts";
export {
  aliasOf,
  bundlerMode,
  cacheSchema,
  compilePlugin,
  explainUnknownServices,
  importFile,
  initializeThread,
  installModules,
  looseMetadataPlugin,
  passModulesToThreads,
  readSourceSchema,
  resolveSourceFile,
  scanImports,
  setRuntimeOptions,
  SLOW_IMPORT_MS,
  tsconfigText,
} from "./loader/mod.ts";
export {
  drainOnSignals,
  forwardFinalCounters,
  listenEarly,
  type RunningService,
  serve,
  type ServeOptions,
  takeFinalCounters,
} from "./server/mod.ts";
export {
  assertEventName,
  type DeclaredEvents,
  type Delay,
  DELAY_MS_MAX,
  delayOf,
  eventIncompatibilities,
  EventPublisher,
  handlerIncompatibilities,
  incompatibilitiesOfReleases,
  type KnownEvent,
  newEventId,
  type Party,
  publishEvent,
  PUBLISHING,
  readParties,
  registerEvents,
} from "./publishing/mod.ts";
export { assertCalledName, isOpenName, keyedName, ownNameOf, parseOpenName, signedSchema } from "./federation/mod.ts";
export {
  connectService,
  findPinnedSchema,
  keyWarnings,
  liveSchema,
  openPortably,
  openService,
  plainStoreAnswer,
  remoteFunctions,
  type ServiceRouting,
  setCallerRouting,
  stagedStoreArguments,
  typesFileStem,
  usableServiceRouting,
} from "./client/mod.ts";
