/**
 * The state of a process that runs user code: which service it is (`service_identity.ts`), what an uncaught error does
 * (`uncaught_errors.ts`), and how the user's signal handlers and HTTP servers get time at the end
 * (`user_signal_handlers.ts`, `http_server_shutdown.ts`).
 *
 * **User code shares the process.** A forgotten promise or a timer that throws is logged, and the service goes on. Only
 * a server that cannot listen ends it, and only at its start (`listen_failure_guard.ts`). `process.exit` gives the name
 * up. A file that throws on import, never finishes loading or only declares things is an error that names file and line. Standard
 * output belongs to the user code; our own lines go to a `log`.
 */
export { type DataOwner, dataOwner, ownInstance, ownService, setDataOwner, setOwnService } from "./service_identity.ts";
export { describeFailure, failedStart, guardStart, OPENING_MS } from "./listen_failure_guard.ts";
export { logUncaughtErrors } from "./uncaught_errors.ts";
export { callHandlersAfter, endProcess, onEndingSignal, watchSignalHandlers } from "./user_signal_handlers.ts";
