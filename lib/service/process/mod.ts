/**
 * The state of a process that runs user code: which service it is (`service_identity.ts`), how uncaught errors are
 * handled (`uncaught_errors.ts`), and how the user's signal handlers and HTTP servers get time to finish
 * (`user_signal_handlers.ts`, `http_server_shutdown.ts`).
 *
 * **User code shares the process.** An unhandled rejection or a timer that throws is logged, and the service keeps
 * running. Only a server that cannot listen ends it, and only during the start (`listen_failure_guard.ts`).
 * `process.exit` releases the name. A file that throws on import, never finishes loading or has only declarations
 * causes an error with the file and line. Standard output belongs to the user code; Cell's own lines go to a `log`.
 */
export { type DataOwner, dataOwner, ownInstance, ownService, setDataOwner, setOwnService } from "./service_identity.ts";
export { describeFailure, failedStart, guardStart, OPENING_MS } from "./listen_failure_guard.ts";
export { fillTemplates } from "./fill_templates.ts";
export { logUncaughtErrors } from "./uncaught_errors.ts";
export { callHandlersAfter, endProcess, onEndingSignal, watchSignalHandlers } from "./user_signal_handlers.ts";
