import { type ActiveCall, currentActiveCall, currentScope, type KeyScope, withScope } from "../../rpc/mod.ts";
import type { Turn } from "./key_queue.ts";

/** One execution of a keyed method: the scope in which `db()` knows the key. */
export class KeyedRun implements KeyScope {
  readonly call: ActiveCall | undefined = currentActiveCall();
  readonly turns: string | undefined;
  isOver = false;
  /** Called before the key is freed. An error that it throws fails a run that has succeeded. */
  onEnd: (() => void) | undefined;

  /** A stream has no `turn`. */
  constructor(readonly key: string, readonly turn: Turn | undefined) {
    this.turns = turn?.nestedTurns;
  }

  /** Runs `work`, and ends when its result has settled. A stream that it returns goes on in a run without the key. */
  execute(work: () => unknown): unknown {
    let result: unknown;
    try {
      result = withScope(this, work);
    } catch (error) {
      this.#fail(error);
    }
    if (!isThenable(result)) return this.#succeed(result);
    // A thenable, such as a query builder's, may begin its work in `then`.
    return withScope(this, () => Promise.resolve(result))
      .then((value) => this.#succeed(value), (error) => this.#fail(error));
  }

  #succeed(result: unknown): unknown {
    this.#end();
    return isStream(result) ? streamOf(this.key, result) : result;
  }

  #fail(error: unknown): never {
    try {
      this.#end();
    } catch {
      // The method's own error is the cause of this one.
    }
    throw error;
  }

  #end(): void {
    this.isOver = true;
    try {
      this.onEnd?.();
    } finally {
      this.turn?.leave();
    }
  }
}

/** The run of the current code, even if it is over. */
export function currentRun(): KeyedRun | undefined {
  return currentScope(currentActiveCall()) as KeyedRun | undefined;
}

/** Whether a value has a `then` method. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === "function";
}

/** Only a generator runs the method's code while it is read. Other streams, such as a `ReadableStream`, keep their class. */
function isStream(value: unknown): value is AsyncGenerator<unknown, unknown, unknown> {
  return (value as Partial<Promise<unknown>> | null | undefined)?.[Symbol.toStringTag] === "AsyncGenerator";
}

/** A generator continues in the context of its reader, so each step has to enter the run again. */
function streamOf(key: string, generator: AsyncGenerator<unknown, unknown, unknown>): AsyncGenerator<unknown> {
  let run: KeyedRun | undefined;
  for (const name of ["next", "return", "throw"] as const) {
    const step = generator[name].bind(generator);
    generator[name] = async (value?: unknown) => {
      const current = run ??= new KeyedRun(key, undefined);
      let isDone = true;
      try {
        const result = await withScope(current, () => step(value));
        isDone = result.done === true;
        return result;
      } finally {
        if (isDone && !current.isOver) current.execute(() => {});
      }
    };
  }
  return generator;
}
