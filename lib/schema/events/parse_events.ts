import { fail, namesOf, record } from "../document_fields.ts";
import { METHOD_NAME, METHODS_MAX } from "../limits.ts";
import { parseMethod } from "../parse.ts";
import type { EventHandler, EventType, ServiceEvents } from "./handling.ts";
import {
  combinationProblems,
  EVENT_NAME,
  EVENT_NAME_RULE,
  handlingOf,
  optionProblems,
  type WrittenOptions,
} from "./option_rules.ts";

/** The fields of a `Handling` that are spelled like the options. */
const PLAIN = [
  "on",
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

/** The events of a service from a manifest or a peer. Unknown fields are dropped. Throws INVALID_ARGUMENT with the place. */
export function parseServiceEvents(document: unknown): ServiceEvents {
  const { handles, publishes } = record(document, "events");
  return {
    handles: tableOf(handles, "events.handles", METHOD_NAME, "the name of a method", parseHandler),
    publishes: tableOf(publishes, "events.publishes", EVENT_NAME, EVENT_NAME_RULE, parseEventType),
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

function tableOf<T>(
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
