import { CellError } from "../../base/mod.ts";
import type { Handler, HandlerOptions } from "../../rpc/mod.ts";
import { eventKey, type Handling, stagedEvent, type WrittenOptions } from "../../schema/mod.ts";
import type { ReadResult } from "../../schema/typescript/mod.ts";
import { thrownText } from "../errors/mod.ts";
import type { Exports } from "../loader/mod.ts";
import { oncePerEvent, type ServedHandler } from "../server/mod.ts";
import { withTurns } from "./keyed_method.ts";
import { methodOptionsOf } from "./method_options.ts";
import { withRuns } from "./workflow_method.ts";
import { currentStage } from "../../host/home/mod.ts";

/** The part of a service's type information that maps each method to an export, or to a member of the default class. */
export type HandlersSource = Pick<ReadResult, "schema" | "origins" | "defaultClass" | "events" | "keyed">;

/**
 * Returns the handler of each method: an export of the module, or a member of the single instance of its
 * default-exported class. Also writes the options from `method(...)` into the schema.
 */
export function handlersOf(
  path: string,
  exports: Exports,
  { schema, origins, defaultClass, events, keyed }: HandlersSource,
): Record<string, ServedHandler> {
  const instance = defaultClass ? instantiate(path, exports["default"]) : undefined;
  const handlers: Record<string, ServedHandler> = {};
  for (const [name, method] of Object.entries(schema.methods)) {
    const origin = origins[name];
    // Skip the internal methods that carry HTTP and TCP, which the module does not export.
    if (origin === undefined) continue;
    const self = origin.member === undefined ? undefined : instance;
    const fn = origin.member === undefined ? exports[origin.export] : self?.[origin.member];
    if (typeof fn !== "function") {
      throw new CellError(
        "FAILED_PRECONDITION",
        `serving ${name} of ${path}: expected a function at run time, found ${fn === null ? "null" : typeof fn}`,
      );
    }
    const handling = events !== undefined && Object.hasOwn(events.handles, name) ? events.handles[name] : undefined;
    const options = servedOptions(`${name} of ${path}`, methodOptionsOf(fn), handling);
    if (options?.idempotent) method.idempotent = true;
    if (options?.timeoutMs !== undefined) method.timeoutMs = options.timeoutMs;
    // A source's schema marks no scheduled method, and the gateway has to keep it from visitors.
    if (handling !== undefined) method.on ??= handling.on;
    handlers[name] = {
      fn: handling?.cron === undefined ? fn as Handler["fn"] : oncePerEvent(fn as Handler["fn"]),
      ...(self === undefined ? {} : { self }),
      ...(options === undefined ? {} : { options }),
    };
    if (keyed !== undefined) handlers[name] = withTurns(handlers[name], name, method, handling, keyed);
    if (Object.hasOwn(keyed?.workflows ?? {}, name)) {
      handlers[name] = withRuns(handlers[name]!, fn, name, keyed!.workflows![name]!);
    }
  }
  return handlers;
}

/** Merges a function's runtime options over those read from the source, which a wrapping decorator may have hidden. */
function servedOptions(
  what: string,
  given: WrittenOptions | undefined,
  handling: Handling | undefined,
): HandlerOptions | undefined {
  for (const option of ["on", "cron"] as const) {
    const value = given?.[option];
    if (value === undefined) continue;
    if (handling?.[option] === (option === "on" ? stagedEvent(value, currentStage()) : value)) continue;
    const verb = option === "on" ? "handles" : "has the schedule";
    throw new CellError(
      "INVALID_ARGUMENT",
      `serving ${what}: it ${verb} ${value}, which the source does not show without running it. ` +
        `Write the options where the method is declared: export const handle = method({ ${option}: "${value}" }, fn)`,
    );
  }
  return handling === undefined ? given : { ...handling, ...given, keyOf: (event) => eventKey(handling, event) };
}

function instantiate(path: string, exported: unknown): Exports {
  if (typeof exported !== "function") {
    throw new CellError("FAILED_PRECONDITION", `serving ${path}: its default export is not a class at run time`);
  }
  try {
    return new (exported as new () => Exports)();
  } catch (error) {
    const text = `the constructor of the default export of ${path} threw ${thrownText(error)}`;
    throw new CellError("INVALID_ARGUMENT", text, { cause: error });
  }
}
