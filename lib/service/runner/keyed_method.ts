import {
  callKey,
  eventKey,
  type Handling,
  type KeyedService,
  type Method,
  type WrittenOptions,
} from "../../schema/mod.ts";
import { dataOwner } from "../process/mod.ts";
import type { Companion, CompanionContext, ServedHandler } from "../server/mod.ts";
import { keyOfCall, setKeyPath } from "./key_of_call.ts";
import { addMethodOptions, methodOptionsOf } from "./method_options.ts";

type Callable = (...args: unknown[]) => unknown;

/** The user's function behind each wrapper. */
const wrapped = new WeakMap<object, Callable>();
/** The schema's facts about each served wrapper. */
const served = new WeakMap<
  object,
  { readonly name: string; readonly hasStreams: boolean }
>();
let hasDatabase = false;

/** Records that this process has declared a `keyedDatabase`, so that a direct call of an event handler takes its key. */
export function noteKeyedDatabase(): void {
  hasDatabase = true;
}

/** Returns the function that stands for a method with `shardBy`. It takes the key of a call that is made in this process. */
export function keyedMethod(fn: object, given: WrittenOptions): Callable {
  const own = wrapped.get(fn) ?? fn as Callable;
  function keyed(this: unknown, ...args: unknown[]): unknown {
    // A decorator may have added options since.
    const options = methodOptionsOf(keyed)!;
    if (options.on !== undefined && !hasDatabase) return own.apply(this, args);
    const { on, shardBy = "", ranges } = options;
    const key = on === undefined
      ? keyOfCall(keyed, own, shardBy, args)
      : eventKey({ shardBy, ...ranges && { ranges: [...ranges] } }, args[0])!;
    const { name, hasStreams } = served.get(keyed) ??
      { name: own.name || "method", hasStreams: args.some((value) => Symbol.asyncIterator in Object(value)) };
    const isStream = hasStreams || own.constructor.name === "AsyncGeneratorFunction";
    return isStream ? turns().callUnheld(key, own, this, args) : turns().callKeyed(name, key, own, this, args);
  }
  wrapped.set(keyed, own);
  addMethodOptions(keyed, { ...methodOptionsOf(fn), ...given });
  return Object.defineProperties(keyed, { name: { value: own.name }, length: { value: own.length } });
}

/** Makes the requests of a method take turns by their key, if it has one. Workflows have their own order. */
export function withTurns(
  handler: ServedHandler,
  name: string,
  { params, resultStream }: Method,
  handling: Handling | undefined,
  keyed: KeyedService,
): ServedHandler {
  const path = Object.hasOwn(keyed.methods, name) ? keyed.methods[name] : undefined;
  if (path !== undefined) setKeyPath(handler.fn, path);
  const isKeyed = path !== undefined || (keyed.hasDatabase && handling?.shardBy !== undefined);
  if (Object.hasOwn(keyed.workflows ?? {}, name)) return handler;
  const companion = keyed.hasDatabase && { companion: openDatabases };
  if (!isKeyed) return { ...companion, ...handler };
  const keyOf = (args: readonly unknown[]): string => path ? callKey(path, args) : eventKey(handling!, args[0])!;
  const hasStreams = resultStream === true || params.some(({ stream }) => stream);
  served.set(handler.fn, { name, hasStreams });
  const own = wrapped.get(handler.fn) ?? handler.fn as Callable;
  if (hasStreams) return { ...handler, ...companion, fn: turns().servedUnheld(own, keyOf) };
  const { fn, takeTurn } = turns().servedKeyed(name, own, keyOf, !wrapped.has(handler.fn));
  return { ...handler, ...companion, fn, options: { ...handler.options, takeTurn } };
}

async function openDatabases({ folder, log }: CompanionContext): Promise<Companion> {
  const { ownDatabases } = await import("../../keyed/databases/mod.ts");
  ownDatabases.open({ folder, log, syncsCommits: dataOwner() === undefined });
  return {
    requests: {
      // The key comes as JSON, which keeps a lone surrogate.
      replaceKey: (key: string, action: "restore" | "delete") => ownDatabases.replace(JSON.parse(key), action),
    },
    stop: (drained) => drained.then(() => ownDatabases.close()),
  };
}

/** A service without keys never loads this code. */
function turns(): typeof import("../../keyed/turns/mod.ts") {
  return require("../../keyed/turns/mod.ts");
}
