/**
 * Both ends of a service. `serve.ts` makes a loaded file a service that answers, and the client leads from a name to an
 * instance. `lib/host/home` says how a name is held, and how a process is known.
 *
 * **Finding a service.** A client lists the instances of a name through a `Directory`, chooses one of them (`lib/rpc/routing`)
 * and calls it directly. `network/` adds the instances of other nodes.
 * - A name that is held but accepts no connections belongs to a service that is starting. The client waits, within its
 *   deadline.
 * - When nobody runs the service, the client asks the node agent to start an instance, once for all callers that wait
 *   (`activate.ts`).
 * - Without an agent, or for a name that the agent does not know, the call fails with NOT_FOUND at once. A client that
 *   has reached the service before gives a restart two seconds.
 * - When no node has the service, the error names the nodes that could not be asked
 *   (`lib/rpc/routing/errors/service_not_found.ts`).
 *
 * **The caller chooses the transport** (`lib/rpc/routing/transport_choice.ts`), once for each client: by its option, by
 * the environment, else the fastest that works. A server says in its lock file that it takes shared memory, because an
 * older server would end the connection if it were asked. Commands that look into a service or speak with the agent
 * keep to the socket, whatever the environment says.
 *
 * **Ending.** A draining service stops listening and gives its name up first. Then it finishes its calls, while a
 * successor starts. New calls that still reach it are refused as not started, and clients make them again on the
 * successor.
 *
 * **Access.** `[cell.access]` in `cell.toml` says which services may call (`authorize.ts`). A caller on another node is
 * the service in its certificate. A process of this machine is the service whose lock it holds or that has started it.
 * Turned down: believing what a caller says of itself, and a secret for each process, because processes of one user can
 * read each other's memory.
 *
 * **Importing "cell:NAME" connects later.** A plugin of the runtime resolves "cell" and "cell:NAME", also inside the
 * compiled binary and for files anywhere on the disk. The exports come from the schema that the importer was compiled
 * against (`.cell/types/NAME.schema.json`), else from the schema that NAME has now, else from the names that the source
 * uses. So NAME need not run when it is imported, and two services may import each other. Calls carry the genes of that
 * schema, and a server that has changed says what differs.
 *
 * **Threads** get the same modules and compiler options from a module that each of them loads first (`threads.ts`).
 *
 * **Types are read in a child process**, unless the schema is cached, which costs a few milliseconds. Loaded here, the
 * compiler would keep tens of megabytes for as long as the service lives.
 *
 * **User code shares the process.** A forgotten promise or a timer that throws is logged, and the service goes on. Only
 * a server that cannot listen ends it, and only at its start (`failed_start.ts`). `process.exit` gives the name up. A file that
 * throws on import, never finishes loading or only declares things is an error that names file and line. Standard
 * output belongs to the user code; our own lines go to a `log`.
 */
export { isAllowed, parseAccessList } from "./access_list.ts";
export { directoryFor } from "./directory_for.ts";
export { errorText } from "./error_text.ts";
export { describeFailure, failedStart, guardStart, OPENING_MS } from "./failed_start.ts";
export { holderOfPortIn } from "./port_holder.ts";
export { handlersOf } from "./handlers.ts";
export { ownService, setOwnService } from "./identity.ts";
export { importFile, WONDER_MS } from "./import_file.ts";
export { type Instance, listInstances } from "./instances.ts";
export { countersOf, passLastReading, takeLastReadings } from "./last_readings.ts";
export { addMethodOptions, assertOptions, setMethodOptions } from "./handler_options.ts";
export {
  assertEventName,
  type DeclaredEvents,
  eventIncompatibilities,
  EventPublisher,
  incompatibilitiesOfReleases,
  type KnownEvent,
  knownEvent,
  newEventId,
  type Party,
  publishEvent,
  PUBLISHING,
  readParties,
  withoutEvents,
} from "./publishing/mod.ts";
export { ourImports } from "./imported_services.ts";
export { aliasOf, installModules } from "./modules.ts";
export { assertRunnable, serveDefaultExport } from "./runnable.ts";
export { assertCalledName, ownNameOf } from "./federation/mod.ts";
export { findPinnedSchema } from "./pinned.ts";
export { connectService, openService } from "./remote.ts";
export { readSchema, runFile } from "./run.ts";
export { cacheSchema, readSource } from "./read_source.ts";
export { equipThread, passModulesToThreads } from "./threads.ts";
export { setRuntimeOptions, tsconfigText } from "./runtime_tsconfig.ts";
export { DRAIN_GRACE_MS, type RunningService, serve } from "./serve.ts";
export { keyWarnings, type ServiceRouting, setCallerRouting, usableServiceRouting } from "./service_routing.ts";
export { callHandlersAfter, endProcess, onEndingSignal, watchSignalHandlers } from "./signal_handlers.ts";
export { drainOnSignals } from "./signals.ts";
export { sourceFile } from "./source_file.ts";
export { userFrames } from "./user_frames.ts";
export { openPortably } from "./portable_remote.ts";
export { remoteFunctions } from "./remote_module.ts";
export { compilePlugin, looseMetadataPlugin } from "./compile_plugin.ts";
export { isSandboxed, originOf } from "./peer_origin.ts";
export { assertOwnSandbox } from "./sandbox_gate.ts";
