/**
 * Intercepts the system calls with which a process writes and syncs files, by seccomp_unotify(2). The process waits
 * until the listener lets its call continue, so the listener learns of each write before it happens.
 */
export { canInterceptWrites, installOwnSyncFilter } from "./call_filter.ts";
export { CallListener, type Notification } from "./call_listener.ts";
export { describeCall, type FileCall, incarnationOf, mayBeSynchronous, UNKNOWN_WRITE } from "./describe_call.ts";
export { executeFiltered } from "./execute_filtered.ts";
export { canInterceptChildren, runListenerTrial } from "./machine_support.ts";
export { SharedMappings } from "./shared_mappings.ts";
