import type ts from "typescript";
import {
  CRON_EVENT,
  cronProblem,
  EVENT_NAME,
  EVENT_NAME_RULE,
  type EventType,
  eventTypeOf,
  type Handling,
  handlingOf,
  parseServiceEvents,
  type ServiceEvents,
  shardingProblem,
} from "../../events/mod.ts";
import type { Definitions, Method } from "../../types/mod.ts";
import { constantFields, constantValue } from "./constant_values.ts";
import { ownNode, type ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";
import { convertType } from "../convert/convert_type.ts";
import { DefinitionTable } from "../convert/definition_table.ts";
import type { MethodSource } from "./method_source.ts";
import type { Draft } from "../constraint_recovery/name_constrained_versions.ts";
import { type ReadOptionsOfMethod, reportOption } from "./method_options.ts";
import { locate, type Problem } from "../problems.ts";
import { UnionChecks } from "../convert/union_checks.ts";

/** A place in a source file. */
export type SourcePlace = Pick<Problem, "file" | "line" | "column" | "excerpt">;

/** The source locations of a service's events, for errors that only the cluster can detect. */
export interface EventPlaces {
  /** The locations of the options `on` and `needs`, by method. */
  handles: { [method: string]: { on: SourcePlace; needs?: SourcePlace } };
  /** The location of the `event` call, by event. */
  publishes: { [event: string]: SourcePlace };
}

/**
 * The events that a service handles and publishes, before a second type-checking pass restores the JSDoc constraints
 * that the checker lost.
 */
export interface EventsDraft {
  handles: { [method: string]: Handling };
  /**
   * The published events, each as a method with one parameter. The named types are separate from those of the service's
   * schema.
   */
  publishes: Draft;
  places: EventPlaces;
}

/** A method of the service with its options. */
export interface OptionedMethod {
  source: MethodSource;
  options: ReadOptionsOfMethod;
}

const HANDLER_EXAMPLE = 'Example: method({ on: "order-placed" }, async (e: { id: string; total: number }) => { ... })';

/** Reads the handlers among the methods of `draft`, and every `event<T>("name")` of the user's files. */
export function readEvents(
  context: ReadContext,
  methods: readonly OptionedMethod[],
  draft: Draft,
  calls: ReadonlyMap<ts.CallExpression, string>,
): EventsDraft {
  const found: EventsDraft = {
    handles: {},
    publishes: { methods: {}, types: {} },
    places: { handles: {}, publishes: {} },
  };
  // Types that failed to convert cannot be inspected.
  const isReadable = context.problems.size === 0;
  for (const { source, options: { values, nodes } } of methods) {
    const { cron, on = cron === undefined ? undefined : CRON_EVENT } = values;
    const method = draft.methods[source.name];
    if (on === undefined || method === undefined || !canHandle(context, source, method) || !isReadable) continue;
    if (cron !== undefined && method.params.length > 0) {
      context.problems.add(source.place, "a method with cron has no parameter; context().event tells the time", "");
    }
    const problem = cron === undefined
      ? shardingProblem(values, takenBy(method, draft.types))
      : cronProblem({ ...values, cron });
    if (problem !== undefined) reportOption(context, source, nodes, problem);
    found.handles[source.name] = handlingOf({ ...values, on });
    const placeOfOption = (name: string) => placeOf(ownNode(context, nodes.get(name)) ?? source.place.node);
    found.places.handles[source.name] = {
      on: placeOfOption("on"),
      ...(values.needs && { needs: placeOfOption("needs") }),
    };
  }
  warnOfLooseHandlers(context, calls, new Set(methods.flatMap(({ options }) => options.calls)));
  readPublishers(context, [...calls.keys()].filter((call) => calls.get(call) === "event"), found);
  return found;
}

/** The events as the manifest lists them; undefined if there are none. `service` has the types of the handlers. */
export function finishEvents({ handles, publishes }: EventsDraft, service: Draft): ServiceEvents | undefined {
  if (Object.keys({ ...handles, ...publishes.methods }).length === 0) return undefined;
  return parseServiceEvents({
    handles: Object.fromEntries(
      Object.entries(handles).map(([name, handling]) => [
        name,
        { ...handling, takes: takenBy(service.methods[name]!, service.types) },
      ]),
    ),
    publishes: Object.fromEntries(
      Object.entries(publishes.methods).map(([name, method]) => [name, takenBy(method, publishes.types)]),
    ),
  });
}

function takenBy({ params: [param] }: Omit<Method, "gene">, types: Definitions): EventType | undefined {
  return param && eventTypeOf(param.type, types);
}

/** Whether a method is a valid handler: it takes at most one event and uses no streams. Otherwise reports a problem. */
function canHandle({ problems }: ReadContext, { place }: MethodSource, method: Omit<Method, "gene">): boolean {
  const { params, resultStream } = method;
  const refuse = (message: string): false => (problems.add(place, `${message}. ${HANDLER_EXAMPLE}`, ""), false);
  if (resultStream) return refuse("a handler cannot return a stream: nobody would read it");
  if (params.some(({ stream }) => stream)) {
    return refuse("a handler cannot take a stream: it is called once for each event");
  }
  if (params.length <= 1 && !params[0]?.rest) return true;
  const count = params.some(({ rest }) => rest) ? "any number" : params.length;
  return refuse(`a handler has one parameter, the event, and this one has ${count}; context().event tells the rest`);
}

/**
 * Warns of handlers in the entry file that are not methods. Other files are skipped, since they may hold handlers of
 * other services.
 */
function warnOfLooseHandlers(
  context: ReadContext,
  calls: ReadonlyMap<ts.CallExpression, string>,
  used: ReadonlySet<ts.CallExpression>,
): void {
  for (const [call, name] of calls) {
    const [options] = call.arguments;
    if (used.has(call) || options === undefined || call.getSourceFile() !== context.source.entry) continue;
    if (
      name !== "EventHandler" &&
      !(name === "method" && ["on", "cron"].some((option) => constantFields(context, options)?.has(option)))
    ) continue;
    const place: Place = { path: "", node: call.expression, depth: 0 };
    if (context.compiler.isDecorator(call.parent) && !context.compiler.canHaveDecorators(call.parent.parent)) {
      const message = "TypeScript has decorators only in classes; give a function its options with method";
      context.problems.add(place, `${message}. ${HANDLER_EXAMPLE}`, "");
      continue;
    }
    context.problems.warn(
      place,
      "this handler gets no events, since it is no method; export it as it is, or make it a public member of the default class",
    );
  }
}

function readPublishers(shared: ReadContext, calls: readonly ts.CallExpression[], found: EventsDraft): void {
  if (calls.length === 0) return;
  const context: ReadContext = { ...shared, definitions: new DefinitionTable(), unionChecks: new UnionChecks() };
  const { compiler, checker, problems, definitions } = context;
  const seen = new Map<string, ts.Type>();
  for (const call of calls) {
    const name = eventNameOf(context, call);
    if (name === undefined) continue;
    const publisher = checker.getTypeAtLocation(call) as ts.TypeReference;
    const [type] = checker.getTypeArguments(publisher);
    // An event of unknown type is checked against the handlers' types when it is published.
    if (type === undefined || type.flags & compiler.TypeFlags.Unknown) continue;
    const place: Place = { path: `${name} → event`, node: call, depth: 0 };
    const earlier = seen.get(name);
    if (earlier === undefined) {
      seen.set(name, type);
      const params = [{ name: "event", type: convertType(context, type, place, call.typeArguments?.[0]) }];
      found.publishes.methods[name] = { params, result: { kind: "undefined" } };
      found.places.publishes[name] = placeOf(call);
    } else if (!checker.isTypeAssignableTo(type, earlier) || !checker.isTypeAssignableTo(earlier, type)) {
      const message = `this service also publishes it as ${checker.typeToString(earlier)}`;
      problems.add(place, message, "declare the event once, and import it where it is published");
    }
  }
  definitions.finish();
  context.unionChecks.run(definitions.types, problems);
  found.publishes.types = definitions.types;
}

/**
 * Returns the name in `event("name")`. If it is invalid or not constant, reports a problem or a warning and returns
 * undefined.
 */
function eventNameOf(context: ReadContext, call: ts.CallExpression): string | undefined {
  const [argument] = call.arguments;
  const name = argument && constantValue(context, argument);
  const place: Place = { path: "event", node: argument ?? call, depth: 0 };
  if (typeof name === "string" && EVENT_NAME.test(name)) return name;
  if (typeof name !== "symbol") {
    context.problems.add(place, `expected ${EVENT_NAME_RULE}. Example: event<Order>("order-placed")`, "");
  } else if (call.typeArguments !== undefined) {
    context.problems.warn(place, "the name is no constant, so its events are checked only against the handlers' types");
  }
  return undefined;
}

function placeOf(node: ts.Node): SourcePlace {
  const file = node.getSourceFile();
  return { file: file.fileName, ...locate(file.text, node.getStart(), node.getWidth()) };
}
