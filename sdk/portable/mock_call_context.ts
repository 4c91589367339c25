import { AsyncLocalStorage } from "node:async_hooks";
import type { CallContext } from "cell";
import type { ContextOptions } from "cell/test";
import { CellError } from "../../lib/base/mod.ts";
import { continueTrace, withScope } from "../../lib/rpc/mod.ts";
import { newEventId } from "../../lib/service/mod.ts";

/** The value of `service` and `method` unless a test sets them. */
const UNNAMED = "test";

const given = new AsyncLocalStorage<CallContext>();
let usual: CallContext | undefined;

/** The call that a test pretends. Throws FAILED_PRECONDITION outside of tests: only `cell run` answers calls. */
export function context(): CallContext {
  const found = given.getStore() ?? usual;
  if (found !== undefined) return found;
  throw new CellError(
    "FAILED_PRECONDITION",
    'context(): no call is being answered here. Serve the file with cell run, or import "cell/test" in its test.',
  );
}

/** From now on `context()` works everywhere, as in a call from a shell without a deadline. */
export function provideContext(): void {
  usual ??= contextOf({});
}

/** Runs `action` with this context. */
export function withContext<T>(options: ContextOptions, action: () => T): T {
  return given.run(contextOf(options), action);
}

/** Runs `action` in the same context, without its deadline, its signal and its key. */
export function detached<T>(action: () => T): T {
  const found = given.getStore();
  const unkeyed = (): T => withScope(undefined, action);
  if (found === undefined) return unkeyed();
  return given.run(
    { ...found, deadline: undefined, remainingMs: () => Infinity, signal: AbortSignal.any([]) },
    unkeyed,
  );
}

function contextOf(
  { caller, event, request, timeoutMs, signal, service = UNNAMED, method = UNNAMED }: ContextOptions,
): CallContext {
  const deadline = timeoutMs === undefined ? undefined : Date.now() + timeoutMs;
  const signals = [signal ?? [], timeoutMs === undefined ? [] : AbortSignal.timeout(Math.ceil(timeoutMs))].flat();
  return {
    deadline,
    remainingMs: () => deadline === undefined ? Infinity : Math.max(0, deadline - Date.now()),
    signal: AbortSignal.any(signals),
    caller: { service: undefined, pid: process.pid, uid: process.geteuid?.(), node: undefined, ...caller },
    trace: continueTrace(undefined),
    service,
    method,
    event: event && { id: newEventId(), attempt: 1, publishedAt: Date.now(), ...event },
    request: request &&
      { method: "POST", path: `/${method}`, address: "127.0.0.1", ...request, headers: new Headers(request.headers) },
  };
}
