import type ts from "typescript";
import {
  combinationProblems,
  type DecoratorName,
  decoratorOptions,
  DECORATORS,
  isReadFromSource,
  optionExample,
  type OptionProblem,
  optionProblems,
  type WrittenOptions,
} from "../../events/mod.ts";
import {
  type ConstantField,
  constantFields,
  constantValue,
  definitionOf,
  NOT_CONSTANT,
  unknownFields,
} from "./constant_values.ts";
import { ownNode, type ReadContext } from "../read_context.ts";
import type { MethodSource } from "./method_source.ts";
import { sdkFunctionOf, sdkNameOf } from "./sdk_calls.ts";

/** The options of a method that are written as constants. The runtime reads the others from the function. */
export interface ReadOptionsOfMethod {
  values: WrittenOptions;
  /** Where each option is written. */
  nodes: ReadonlyMap<string, ts.Node>;
  /** The `method` and decorator calls that set the options. */
  calls: readonly ts.CallExpression[];
}

const PLAIN_OPTIONS = ["idempotent", "timeoutMs", "maxConcurrency"];
const NEEDS_CONSTANTS = "must be known without running the code";
const CONSTANTS_HINT = "write a literal, or a const that is one";
const DECORATOR_EXAMPLES: { readonly [name in DecoratorName]: string } = {
  EventHandler: '@EventHandler("order-placed")',
  ShardBy: '@ShardBy("customerId")',
  ResourceRequirements: '@ResourceRequirements({ cpu: 0.5, memory: "256MB" })',
};

/** Reads `method({ ... }, fn)` and the decorators of a method. Invalid options are reported as problems and omitted. */
export function methodOptions(context: ReadContext, method: MethodSource): ReadOptionsOfMethod {
  const calls = optionCalls(context, method.declaration);
  const fields = new Map<string, ConstantField>();
  const refuse = (node: ts.Node, message: string, hint: string): void =>
    context.problems.add({ ...method.place, node: ownNode(context, node) ?? method.place.node }, message, hint);
  for (const { expression } of decoratorsOf(context, method.declaration)) {
    const name = sdkNameOf(context, expression) as DecoratorName;
    if (DECORATORS.includes(name)) {
      refuse(expression, `@${name} needs its arguments. Example: ${DECORATOR_EXAMPLES[name]}`, "");
    }
  }
  for (const call of calls) {
    const found = fieldsOf(context, call);
    if (typeof found === "string") refuse(call, found, "");
    for (const [name, field] of typeof found === "string" ? [] : found) {
      if (fields.has(name)) refuse(field.node, `the option ${name} is given twice`, "keep one");
      fields.set(name, field);
    }
  }
  const computed = [...fields].filter(([, { value }]) => value === NOT_CONSTANT).map(([name]) => name);
  // The timeout of a cron method must be constant, because other nodes use it to decide when a run is over.
  // Callers read `pure` from the signed package.
  const unreadable = computed.filter((name) =>
    isReadFromSource(name) || name === "pure" || (name === "timeoutMs" && fields.has("cron"))
  );
  for (const name of unreadable) {
    const example = optionExample(name as keyof WrittenOptions);
    const hint = name === "on" ? `${CONSTANTS_HINT}: the event's name, not the result of event()` : CONSTANTS_HINT;
    refuse(fields.get(name)!.node, `the option ${name} ${NEEDS_CONSTANTS}. Example: ${example}`, hint);
  }
  const values = Object.fromEntries(
    [...fields].map(([name, { value }]) => [name, value === NOT_CONSTANT ? undefined : value]),
  );
  const nodes = new Map([...fields].map(([name, { node }]) => [name, node]));
  const problems = unreadable.length > 0 ? [] : problemsOf(values);
  for (const problem of problems) reportOption(context, method, nodes, problem);
  return { values: problems.length + unreadable.length === 0 ? values : {}, nodes, calls };
}

/**
 * Validates a method's options. The limits of a plain method are checked at run time, since the program may change the
 * options object before it is used.
 */
function problemsOf(values: WrittenOptions): OptionProblem[] {
  const isPlain = !Object.keys(values).some(isReadFromSource);
  const problems = optionProblems(values).filter(({ option }) => !isPlain || !PLAIN_OPTIONS.includes(option));
  return problems.length > 0 ? problems : combinationProblems(values);
}

/** Reports a problem at the option's location, with an example. */
export function reportOption(
  context: ReadContext,
  { place }: MethodSource,
  nodes: ReadOptionsOfMethod["nodes"],
  { option, message, example }: OptionProblem,
): void {
  const node = ownNode(context, nodes.get(option)) ?? place.node;
  context.problems.add({ ...place, node }, `${message.replace(/(?<![.?])$/, ".")} Example: ${example}`, "");
}

/** Returns the options that one call sets, or an error message if its arguments are invalid. */
function fieldsOf(context: ReadContext, call: ts.CallExpression): Map<string, ConstantField> | string {
  const name = sdkFunctionOf(context, call);
  if (name === "method") {
    const [options] = call.arguments;
    return options === undefined ? new Map() : constantFields(context, options) ?? unknownFields(context, options);
  }
  const args = call.arguments.flatMap((argument) =>
    context.compiler.isSpreadElement(argument)
      ? constantValue(context, argument.expression)
      : [constantValue(context, argument)]
  );
  if (args.includes(NOT_CONSTANT)) {
    return `the arguments of @${name} ${NEEDS_CONSTANTS}; ${CONSTANTS_HINT}. Example: ${
      DECORATOR_EXAMPLES[name as DecoratorName]
    }`;
  }
  const options = decoratorOptions(name as DecoratorName, args);
  if (typeof options === "string") return options;
  return new Map(Object.entries(options).map(([option, value]) => [option, { value, node: call }]));
}

/** Whether a function handles an event, runs on a schedule or is a workflow. It reports nothing about the options. */
export function isHandler(context: ReadContext, declaration: ts.Node | undefined): boolean {
  return optionCalls(context, declaration).some((call) => {
    const fields = fieldsOf(context, call);
    return typeof fields === "string" || ["on", "cron", "workflow"].some((option) => fields.has(option));
  });
}

/** The decorators of "cell" on a declaration, and the call of `method` that it is initialised with. */
function optionCalls(context: ReadContext, declaration: ts.Node | undefined): ts.CallExpression[] {
  const { compiler } = context;
  if (declaration === undefined) return [];
  const callOf = (expression: ts.Expression | undefined, names: readonly string[]): ts.CallExpression[] => {
    const call = expression && definitionOf(context, expression);
    const isCall = call !== undefined && compiler.isCallExpression(call);
    return isCall && names.includes(sdkFunctionOf(context, call) ?? "") ? [call] : [];
  };
  return [
    ...decoratorsOf(context, declaration).flatMap(({ expression }) => callOf(expression, DECORATORS)),
    ...callOf(initializerOf(context, declaration), ["method"]),
  ];
}

function decoratorsOf({ compiler }: ReadContext, declaration: ts.Node | undefined): readonly ts.Decorator[] {
  return declaration && compiler.canHaveDecorators(declaration) ? compiler.getDecorators(declaration) ?? [] : [];
}

function initializerOf({ compiler }: ReadContext, declaration: ts.Node): ts.Expression | undefined {
  if (compiler.isVariableDeclaration(declaration) || compiler.isPropertyDeclaration(declaration)) {
    return declaration.initializer;
  }
  return compiler.isExportAssignment(declaration) ? declaration.expression : undefined;
}
