import { CellError, toCellError } from "../../base/mod.ts";
import { currentActiveCall, currentTurns, type Handler, type HandlerOptions } from "../../rpc/mod.ts";
import { KeyQueues, keyText, type Turn } from "./key_queue.ts";
import { currentRun, isThenable, KeyedRun } from "./keyed_run.ts";

type Method = (...args: unknown[]) => unknown;
type KeyOf = (args: readonly unknown[]) => string;

const queues = new KeyQueues();
/** The functions that are not declared `async`, but have returned a promise. Their callers can wait. */
const promising = new WeakSet<Method>();
/** The turns that a decorator has not passed on to its keyed method yet. */
const decorated = new WeakSet<Turn>();

/**
 * Returns the function and the option with which a server runs the requests of a keyed method in turns. `mayBeDecorated`
 * says that `fn` may be a decorator's wrapper around the keyed method, whose direct call is then no cycle.
 */
export function servedKeyed(
  method: string,
  fn: Method,
  keyOf: KeyOf,
  mayBeDecorated = false,
): Pick<Handler, "fn"> & Required<Pick<HandlerOptions, "takeTurn">> {
  return {
    takeTurn(call, args) {
      const onTurn = (): void => call.deadlineAt > performance.now() ? call.onTurn() : call.onDeadline();
      let turn: Turn;
      try {
        call.turn = turn = queues.enter({ key: keyOf(args), method, via: call.namedCaller, turns: call.turns, onTurn });
      } catch (error) {
        return call.shed(toCellError(error));
      }
      // A retry of a nested call has only the parent call to inherit from.
      call.turns = turn.nestedTurns;
      if (turn.isRunning) call.onTurn();
      else call.hold();
    },
    fn(this: unknown, ...args: unknown[]) {
      const turn = currentActiveCall()!.turn as Turn;
      if (mayBeDecorated) decorated.add(turn);
      return runTurn(turn, fn, this, args);
    },
  };
}

/** Returns the function that serves a keyed method with a stream, which knows its key but does not hold it. */
export function servedUnheld(fn: Method, keyOf: KeyOf): Method {
  return function (this: unknown, ...args: unknown[]): unknown {
    return callUnheld(keyOf(args), fn, this, args);
  };
}

/** Calls a method with a stream. */
export function callUnheld(key: string, fn: Method, self: unknown, args: unknown[]): unknown {
  return new KeyedRun(key, undefined).execute(() => fn.apply(self, args));
}

/**
 * Makes a direct call of a keyed method. It runs at once if the key is free. A synchronous function cannot wait, because
 * its caller would take the promise for its result, so it then throws FAILED_PRECONDITION.
 */
export function callKeyed(method: string, key: string, fn: Method, self: unknown, args: unknown[]): unknown {
  const run = currentRun();
  if (run?.key === key && !run.isOver && decorated.delete(run.turn!)) return fn.apply(self, args);
  const canWait = fn.constructor.name === "AsyncFunction" || promising.has(fn);
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const call = currentActiveCall();
  let turn: Turn;
  try {
    turn = queues.enter({ key, method, via: undefined, turns: currentTurns(call), onTurn: resolve });
  } catch (error) {
    if (canWait) return Promise.reject(error);
    throw error;
  }
  if (turn.isRunning) return runTurn(turn, fn, self, args);
  if (!canWait) {
    turn.leave();
    throw new CellError(
      "FAILED_PRECONDITION",
      `calling ${method}: another call has the key ${
        keyText(key)
      }, and a synchronous function cannot wait. Declare it async`,
    );
  }
  const signal = call?.signal;
  const giveUp = (): void => {
    turn.leave();
    reject(signal!.reason);
  };
  if (signal?.aborted) giveUp();
  signal?.addEventListener("abort", giveUp);
  return promise.then(() => {
    signal?.removeEventListener("abort", giveUp);
    signal?.throwIfAborted();
    return runTurn(turn, fn, self, args);
  });
}

/** Runs an operator's work in a turn of the key. It gives up waiting, with DEADLINE_EXCEEDED, after `waitMs`. */
export async function withKeyHeld<T>(key: string, waitMs: number, work: () => T): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const turn = queues.enter({ key, method: "cell data", via: undefined, turns: undefined, onTurn: resolve });
  const timer = setTimeout(() => {
    reject(
      new CellError("DEADLINE_EXCEEDED", `a call has had the key ${keyText(key)} for too long. Nothing was changed`),
    );
  }, waitMs);
  try {
    if (!turn.isRunning) await promise;
    return work();
  } finally {
    clearTimeout(timer);
    turn.leave();
  }
}

function runTurn(turn: Turn, fn: Method, self: unknown, args: unknown[]): unknown {
  const result = new KeyedRun(turn.claimant.key, turn).execute(() => fn.apply(self, args));
  if (isThenable(result)) promising.add(fn);
  return result;
}
