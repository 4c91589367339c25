import type ts from "typescript";
import { type EventType, eventTypeOf, ONE_WAIT_ADVICE, type WorkflowShape } from "../../events/mod.ts";
import { convertType } from "../convert/convert_type.ts";
import { DefinitionTable } from "../convert/definition_table.ts";
import { UnionChecks } from "../convert/union_checks.ts";
import { ProblemList } from "../problem_list.ts";
import type { ReadContext } from "../read_context.ts";
import { constantValue, definitionOf } from "./constant_values.ts";

const UNKNOWN: EventType = { type: { kind: "unknown" }, types: {} };
/** The prefix of a step's stored name, by the function that makes the step. */
const PREFIXES: { readonly [fn: string]: string } = { step: "", sleep: "sleep ", wait: "wait " };

/**
 * Returns the steps of each of the `workflows`, which are calls of `method`. A step in a function outside of them counts
 * for all, since any of them may call that function.
 */
export function readSteps(
  context: ReadContext,
  calls: ReadonlyMap<ts.CallExpression, string>,
  workflows: readonly ts.CallExpression[],
): WorkflowShape["steps"][] {
  const found = workflows.map(() => new Map<string, EventType>());
  for (const [call, fn] of calls) {
    if (!Object.hasOwn(PREFIXES, fn)) continue;
    if (fn !== "wait" && call.arguments.length < 2) {
      const example = fn === "sleep" ? 'sleep("reminder", "3d")' : 'step("charge", (once) => charge(once))';
      const message = `${fn} needs a name, by which a waiting run finds it after a deploy. Example: ${example}`;
      context.problems.add({ path: fn, node: call, depth: 0 }, message, "");
      continue;
    }
    if (fn === "wait" && isRacedInLoop(context, call)) {
      const message =
        `if this wait loses the race, it takes the signal that the next one waits for. ${ONE_WAIT_ADVICE}`;
      context.problems.add({ path: fn, node: call, depth: 0 }, message, "");
    }
    const pattern = PREFIXES[fn] + patternOf(context, fn === "wait" ? signalNameOf(context, call) : call.arguments[0]);
    const type = resultOf(context, call);
    const owner = context.compiler.findAncestor(call, (node) => workflows.includes(node as ts.CallExpression));
    for (const steps of found.filter((_, index) => owner === undefined || workflows[index] === owner)) {
      // Two branches may have one name, with results of different types.
      const isSame = !steps.has(pattern) || JSON.stringify(steps.get(pattern)) === JSON.stringify(type);
      steps.set(pattern, isSame ? type : UNKNOWN);
    }
  }
  return found.map((steps) => Object.fromEntries([...steps.keys()].sort().map((name) => [name, steps.get(name)!])));
}

/** Whether a call stands within `Promise.race` or `Promise.any`, and that within a loop of the same function. */
function isRacedInLoop({ compiler }: ReadContext, call: ts.Node): boolean {
  const around = (start: ts.Node, holds: (node: ts.Node) => boolean): ts.Node | undefined =>
    compiler.findAncestor(start, (node) => compiler.isFunctionLike(node) ? "quit" : holds(node));
  const isRace = (node: ts.Node): boolean =>
    compiler.isCallExpression(node) && ["Promise.race", "Promise.any"].includes(node.expression.getText());
  const race = around(call, isRace);
  return race !== undefined && around(race, (node) => compiler.isIterationStatement(node, false)) !== undefined;
}

/** The first argument of the `signal(...)` that a call of `wait` belongs to, if the source shows it. */
function signalNameOf(context: ReadContext, { expression }: ts.CallExpression): ts.Expression | undefined {
  const { compiler } = context;
  const signal = compiler.isPropertyAccessExpression(expression) && definitionOf(context, expression.expression);
  return signal && compiler.isCallExpression(signal) && signal.expression.getText() === "signal"
    ? signal.arguments[0]
    : undefined;
}

/** The text of a name, with `*` for each computed part. */
function patternOf(context: ReadContext, written: ts.Expression | undefined): string {
  if (written === undefined) return "*";
  const { compiler } = context;
  const value = constantValue(context, written);
  if (typeof value === "string" || typeof value === "number") return String(value) || "*";
  const node = definitionOf(context, written);
  if (compiler.isTemplateExpression(node)) {
    const spans = node.templateSpans.map(({ expression, literal }) => patternOf(context, expression) + literal.text);
    return node.head.text + spans.join("");
  }
  // Without text on the left, `+` may add two numbers.
  const isJoin = compiler.isBinaryExpression(node) && node.operatorToken.kind === compiler.SyntaxKind.PlusToken &&
    (context.checker.getTypeAtLocation(node).flags & compiler.TypeFlags.StringLike) !== 0;
  return isJoin ? patternOf(context, node.left) + patternOf(context, node.right) : "*";
}

/** The type that a call resolves to. A step may return `any`, so a type that no method could send is no problem here. */
function resultOf(shared: ReadContext, call: ts.CallExpression): EventType {
  const own = { definitions: new DefinitionTable(), unionChecks: new UnionChecks(), problems: new ProblemList() };
  const { checker } = shared;
  const result = checker.getAwaitedType(checker.getTypeAtLocation(call)) ?? checker.getUnknownType();
  const type = convertType({ ...shared, ...own }, result, { path: "step", node: call, depth: 0 });
  own.definitions.finish();
  own.unionChecks.run(own.definitions.types, own.problems);
  return own.problems.size > 0 || own.definitions.isTooLarge ? UNKNOWN : eventTypeOf(type, own.definitions.types);
}
