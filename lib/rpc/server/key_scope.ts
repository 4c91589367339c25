import type { AsyncLocalStorage } from "node:async_hooks";
import type { ActiveCall } from "./active_call.ts";

/** The run of a keyed method, which a request or other code of this process has called. */
export interface KeyScope {
  /** The call that was being answered when the run began. */
  readonly call: ActiveCall | undefined;
  /** The value of `Metadata.turns` for its nested calls. */
  readonly turns: string | undefined;
}

/** It is created on first use, because most services have no keys. */
let storage: AsyncLocalStorage<KeyScope | undefined> | undefined;

/** Runs a function, and all asynchronous work that it starts, in a scope or outside of any. */
export function withScope<R>(scope: KeyScope | undefined, run: () => R): R {
  if (scope !== undefined) storage ??= new (process.getBuiltinModule("node:async_hooks").AsyncLocalStorage)();
  return storage === undefined ? run() : storage.run(scope, run);
}

/**
 * Returns the scope of the code that runs in `call`. A queued call may be started from within another call's scope, and
 * must not inherit its key.
 */
export function currentScope(call: ActiveCall | undefined): KeyScope | undefined {
  const scope = storage?.getStore();
  return scope?.call === call ? scope : undefined;
}

/** Returns `Metadata.turns` for a call that the code in `call` makes now. */
export function currentTurns(call: ActiveCall | undefined): string | undefined {
  return currentScope(call)?.turns ?? call?.turns;
}
