import type ts from "typescript";
import { eventTypeOf, type KeyedService, keyPathOf, keyProblem, type WorkflowShape } from "../../events/mod.ts";
import type { Definitions, Param, Type } from "../../types/mod.ts";
import type { Draft } from "../constraint_recovery/name_constrained_versions.ts";
import type { ReadContext } from "../read_context.ts";
import { constantFields } from "./constant_values.ts";
import { type ReadOptionsOfMethod, reportOption } from "./method_options.ts";
import type { MethodSource } from "./method_source.ts";
import type { OptionedMethod } from "./read_events.ts";
import { readSteps } from "./read_steps.ts";

/** Gives a workflow the type of its own function, whose parameters have their comments. Other methods stay as they are. */
export function withOwnSignature(
  { checker }: ReadContext,
  source: MethodSource,
  options: ReadOptionsOfMethod,
): MethodSource {
  const fn = options.values.workflow ? options.calls.at(-1)?.arguments[1] : undefined;
  return fn === undefined ? source : { ...source, type: checker.getTypeAtLocation(fn) };
}

/** Reads the keyed methods and the workflows among the methods of `draft`. `calls` are those of `sdkCalls`. */
export function readKeyed(
  context: ReadContext,
  methods: readonly OptionedMethod[],
  draft: Draft,
  calls: ReadonlyMap<ts.CallExpression, string>,
): KeyedService | undefined {
  // Types that failed to convert cannot be inspected.
  if (context.problems.size > 0) return undefined;
  const keyed: KeyedService = { methods: {} };
  for (const { source, options: { values: { shardBy, on, workflow }, nodes } } of methods) {
    const { params } = draft.methods[source.name]!;
    if (workflow && params.some(({ stream }) => stream)) {
      context.problems.add(source.place, "a workflow cannot take a stream: its arguments are stored", "pass an array");
    }
    if (shardBy === undefined || (on !== undefined && !workflow)) continue;
    // A handler's `shardBy` always names a field of the event, which `readEvents` has checked.
    const problem = on === undefined ? keyProblem(shardBy, params, draft.types) : undefined;
    if (problem !== undefined) reportOption(context, source, nodes, problem);
    keyed.methods[source.name] = keyPathOf(shardBy, on === undefined ? params.map(({ name }) => name) : []);
  }
  if (calls.values().some((name) => name === "keyedDatabase")) keyed.hasDatabase = true;
  const workflows = methods.filter(({ options }) => options.values.workflow);
  reportLooseWorkflows(context, calls, new Set(workflows.flatMap(({ options }) => options.calls)));
  if (workflows.length > 0) {
    const stepsOf = readSteps(context, calls, workflows.map(({ options }) => options.calls.at(-1)!));
    keyed.workflows = Object.fromEntries(workflows.map(({ source: { name } }, index): [string, WorkflowShape] => [
      name,
      { args: argumentsOf(draft.methods[name]!.params, draft.types), steps: stepsOf[index]! },
    ]));
  }
  return Object.keys(keyed.methods).length > 0 || keyed.hasDatabase || keyed.workflows ? keyed : undefined;
}

/** Other files are skipped, since they may hold the workflows of other services. */
function reportLooseWorkflows(
  context: ReadContext,
  calls: ReadonlyMap<ts.CallExpression, string>,
  served: ReadonlySet<ts.CallExpression>,
): void {
  for (const [call, name] of calls) {
    const [options] = call.arguments;
    if (name !== "method" || served.has(call) || call.getSourceFile() !== context.source.entry) continue;
    if (options === undefined || constantFields(context, options)?.get("workflow")?.value !== true) continue;
    const message = "this workflow is no method, and its runs are stored under the method's name";
    context.problems.add({ path: "", node: call.expression, depth: 0 }, message, "export it as it is");
  }
}

function argumentsOf(params: readonly Param[], types: Definitions): WorkflowShape["args"] {
  const items = params.filter(({ rest }) => !rest).map(({ type, optional }) => ({ type, ...optional && { optional } }));
  const rest = params.find(({ rest }) => rest)?.type;
  const tuple: Type = { kind: "tuple", items, ...rest && { rest } };
  return eventTypeOf(tuple, types);
}
