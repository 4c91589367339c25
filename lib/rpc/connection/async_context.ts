/** A captured async context: runs a function inside that context. */
export type Context = <R>(run: () => R) => R;

/**
 * Captures the current async context, including the current call. Without it, user code triggered by a frame or a timer
 * would run in the context that opened the connection, and see another call's deadline.
 */
export function keepContext(): Context {
  return process.getBuiltinModule("node:async_hooks").AsyncLocalStorage.snapshot() as Context;
}
