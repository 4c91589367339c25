/** Runs a function in the asynchronous context in which it was made. */
export type Context = <R>(run: () => R) => R;

/**
 * The context of the running code, its call included. User code that is started or ended by a frame or a timer would run in
 * the context of whoever happened to open the connection: it would see another call's deadline.
 */
export function keepContext(): Context {
  return process.getBuiltinModule("node:async_hooks").AsyncLocalStorage.snapshot() as Context;
}
