import { fail, record } from "../document/mod.ts";
import { METHOD_NAME } from "../types/mod.ts";
import type { KeyPath } from "./call_key.ts";
import { parseEventType, tableOf } from "./parse_events.ts";
import type { EventType } from "./service_events.ts";

/** The states of a workflow's run. */
export const RUN_STATES = ["running", "waiting", "done", "failed", "cancelled"] as const;
/** One of `RUN_STATES`. */
export type RunState = typeof RUN_STATES[number];

/** The maximum length of the name of a step, a sleep or a signal. */
export const STEP_NAME_LENGTH_MAX = 256;

/** The way out for a workflow in which a wait loses a race, and another wait for its signal follows. */
export const ONE_WAIT_ADVICE = 'Use a timeout, as in wait("1h"), or call wait once and race that promise again';

/** The steps that the runs of a workflow store, as far as its source shows. */
export interface WorkflowShape {
  /** The arguments, as a tuple. */
  args: EventType;
  /**
   * The type of each step's result, by the step's name. A `*` stands for a computed part. A sleep is named `sleep NAME`,
   * and the waits for a signal `wait NAME`. A type that cannot be read is `unknown`.
   */
  steps: { [pattern: string]: EventType };
}

/** The parts of a service that have state for each key. Such a service has `[cell.data]`. */
export interface KeyedService {
  /** The methods that have `shardBy` and are no plain event handlers. */
  methods: { [method: string]: KeyPath };
  /** Set if the source calls `keyedDatabase`. */
  hasDatabase?: true;
  workflows?: { [method: string]: WorkflowShape };
}

/** Parses the field `keyed` of a manifest. Throws INVALID_ARGUMENT with the place. */
export function parseKeyedService(document: unknown): KeyedService {
  const { methods, hasDatabase, workflows } = record(document, "keyed");
  return {
    methods: tableOf(methods, "keyed.methods", METHOD_NAME, "the name of a method", parseKeyPath),
    ...hasDatabase === true && { hasDatabase },
    ...workflows !== undefined && { workflows: parseWorkflows(workflows) },
  };
}

/** Parses `KeyedService.workflows`. Throws INVALID_ARGUMENT with the place. */
export function parseWorkflows(document: unknown): { [method: string]: WorkflowShape } {
  return tableOf(document, "keyed.workflows", METHOD_NAME, "the name of a method", (entry, path) => {
    const { args, steps } = record(entry, path);
    return {
      args: parseEventType(args, `${path}.args`),
      steps: tableOf(steps, `${path}.steps`, /./s, "the name of a step", parseEventType),
    };
  });
}

function parseKeyPath(document: unknown, path: string): KeyPath {
  const [position, ...fields]: unknown[] = Array.isArray(document) ? document : [];
  if (Number.isInteger(position) && fields.every((field) => typeof field === "string")) return document as KeyPath;
  throw fail(path, "expected the position of an argument, and names of fields", document);
}
