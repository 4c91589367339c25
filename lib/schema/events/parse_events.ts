import { toCellError } from "../../base/mod.ts";
import { fail, namesOf, parseMethod, record } from "../document/mod.ts";
import { METHOD_NAME, METHODS_MAX } from "../types/mod.ts";
import { EVENT_NAME, type EventHandler, type EventType, type ServiceEvents } from "./service_events.ts";
import {
  combinationProblems,
  EVENT_NAME_RULE,
  handlingOf,
  optionProblems,
  type WrittenOptions,
} from "./handler_options.ts";

/** The fields of a `Handling` that have the same name and form as the handler options that users write. */
const PLAIN = [
  "on",
  "cron",
  "timeZone",
  "shardBy",
  "only",
  "ranges",
  "order",
  "priority",
  "expectedMs",
  "timeoutMs",
  "retries",
  "maxConcurrency",
];

/** The events of a service from a manifest or a local process. Unknown fields are dropped. Throws INVALID_ARGUMENT with the place. */
export function parseServiceEvents(document: unknown): ServiceEvents {
  const { handles, publishes } = record(document, "events");
  return {
    handles: tableOf(handles, "events.handles", METHOD_NAME, "the name of a method", parseHandler),
    publishes: tableOf(publishes, "events.publishes", EVENT_NAME, EVENT_NAME_RULE, parseEventType),
  };
}

/**
 * The events of a service as JSON from another node, which may have a later version. Never throws: an unreadable option takes its
 * default, an unreadable type is not checked, and any other unreadable entry is left out. `onProblem` hears of each.
 */
export function readPeerEvents(text: string, onProblem: (message: string) => void = () => {}): ServiceEvents {
  const attempt = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      onProblem(`${toCellError(error).message}; it is left out`);
      return undefined;
    }
  };
  const document = attempt(() => record(JSON.parse(text), "events")) ?? { handles: {}, publishes: {} };
  const readTable = <T>(field: string, pattern: RegExp, read: (entry: unknown, path: string) => T) => {
    const path = `events.${field}`;
    const entries = attempt(() => record(document[field], path)) ?? {};
    const names = attempt(() => namesOf(entries, path, METHODS_MAX).sort()) ?? [];
    return Object.fromEntries(names.flatMap((name) =>
      attempt((): [string, T][] => {
        if (!pattern.test(name)) throw fail(path, "expected a name", name);
        return [[name, read(entries[name], `${path}.${name}`)]];
      }) ?? []
    ));
  };
  // Add a handler's options one at a time, and drop each that fails to parse. `PLAIN` lists an option after the one
  // that it depends on.
  const readHandler = (entry: unknown, path: string): EventHandler => {
    const fields = record(entry, path);
    let readable: object = { on: fields["on"] };
    let handler = parseHandler(readable, path);
    for (const name of [...PLAIN, "needs", "takes"].filter((name) => fields[name] !== undefined)) {
      const more = { ...readable, [name]: fields[name] };
      attempt(() => {
        handler = parseHandler(more, path);
        readable = more;
      });
    }
    return handler;
  };
  return {
    handles: readTable("handles", METHOD_NAME, readHandler),
    publishes: readTable("publishes", EVENT_NAME, parseEventType),
  };
}

/** The type of an event from outside, checked like a schema. Throws INVALID_ARGUMENT. */
export function parseEventType(document: unknown, path = "type"): EventType {
  const { type, types } = record(document, path);
  const method = { params: [{ name: "event", type }], result: { kind: "undefined" } };
  const parsed = parseMethod({ name: "event", method, types });
  return { type: parsed.method.params[0]!.type, types: parsed.types };
}

function parseHandler(document: unknown, path: string): EventHandler {
  const fields = record(document, path);
  const { cpu, memoryBytes: memory } = record(fields["needs"] ?? {}, `${path}.needs`);
  const options = { ...Object.fromEntries(PLAIN.map((name) => [name, fields[name]])), needs: { cpu, memory } };
  if (fields["on"] === undefined) throw fail(`${path}.on`, `expected ${EVENT_NAME_RULE}`, undefined);
  const [problem] = [...optionProblems(options), ...combinationProblems(options as WrittenOptions)];
  if (problem !== undefined) throw fail(path, problem.message);
  const { takes } = fields;
  return {
    ...handlingOf(options as WrittenOptions & { on: string }),
    ...(takes !== undefined && { takes: parseEventType(takes, `${path}.takes`) }),
  };
}

/** Parses an object whose names match `pattern`. Throws INVALID_ARGUMENT. */
export function tableOf<T>(
  document: unknown,
  path: string,
  pattern: RegExp,
  expected: string,
  parse: (entry: unknown, path: string) => T,
): { [name: string]: T } {
  const entries = record(document, path);
  return Object.fromEntries(
    namesOf(entries, path, METHODS_MAX).sort().map((name) => {
      if (!pattern.test(name)) throw fail(path, `expected ${expected}`, name);
      return [name, parse(entries[name], `${path}.${name}`)];
    }),
  );
}
