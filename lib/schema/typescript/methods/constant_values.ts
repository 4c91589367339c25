import type ts from "typescript";
import type { ReadContext } from "../read_context.ts";
import { symbolOf } from "../convert/source_type_nodes.ts";

/** Marks a value that is known only at run time. */
export const NOT_CONSTANT = Symbol("not constant");

/** The maximum depth to which references between constants are followed. It also ends cycles. */
const DEPTH_MAX = 32;

/** A property of an object literal, and where it is written. */
export interface ConstantField {
  value: unknown;
  node: ts.Node;
}

/** The value of literals, `const` variables, enum members and arithmetic on them; else `NOT_CONSTANT`. */
export function constantValue(context: ReadContext, written: ts.Expression, depth = 0): unknown {
  const { compiler, checker } = context;
  const node = definitionOf(context, written);
  if (depth > DEPTH_MAX) return NOT_CONSTANT;
  const valueOf = (inner: ts.Expression): unknown => constantValue(context, inner, depth + 1);
  if (compiler.isArrayLiteralExpression(node)) {
    const items = node.elements.flatMap((item) =>
      compiler.isSpreadElement(item) ? valueOf(item.expression) : [valueOf(item)]
    );
    return items.includes(NOT_CONSTANT) ? NOT_CONSTANT : items;
  }
  if (compiler.isObjectLiteralExpression(node)) {
    const fields = constantFields(context, node, depth + 1);
    const entries = [...fields ?? []].map(([name, { value }]) => [name, value]);
    const isKnown = fields !== undefined && entries.every(([, value]) => value !== NOT_CONSTANT);
    return isKnown ? Object.fromEntries(entries) : NOT_CONSTANT;
  }
  if (compiler.isBinaryExpression(node)) {
    return operated(node.operatorToken.getText(), valueOf(node.left), valueOf(node.right));
  }
  if (compiler.isTemplateExpression(node)) {
    const parts = node.templateSpans.flatMap(({ expression, literal }) => [valueOf(expression), literal.text]);
    return parts.includes(NOT_CONSTANT) ? NOT_CONSTANT : node.head.text + parts.join("");
  }
  if (compiler.isIdentifier(node) && node.text === "Infinity") return Infinity;
  return literalOf(context, checker.getTypeAtLocation(node));
}

/** The properties of an object literal, spread ones included. Undefined if not even their names are known. */
export function constantFields(
  context: ReadContext,
  written: ts.Expression,
  depth = 0,
): Map<string, ConstantField> | undefined {
  const { compiler } = context;
  const literal = definitionOf(context, written);
  if (!compiler.isObjectLiteralExpression(literal) || depth > DEPTH_MAX) return undefined;
  const fields = new Map<string, ConstantField>();
  for (const node of literal.properties) {
    if (compiler.isSpreadAssignment(node)) {
      // If the spread object is not constant, get its property names from its type.
      const spread = constantFields(context, node.expression, depth + 1) ?? unknownFields(context, node.expression);
      for (const [name, field] of spread) fields.set(name, field);
      continue;
    }
    const name = compiler.isComputedPropertyName(node.name)
      ? constantValue(context, node.name.expression, depth + 1)
      : node.name.text;
    if (typeof name !== "string") return undefined;
    const initializer = initializerOf(context, node);
    fields.set(name, { node, value: initializer ? constantValue(context, initializer, depth + 1) : NOT_CONSTANT });
  }
  return fields;
}

/** The properties that the type of a computed object is sure to have, each as `NOT_CONSTANT`. */
export function unknownFields({ compiler, checker }: ReadContext, node: ts.Expression): Map<string, ConstantField> {
  const properties = checker.getTypeAtLocation(node).getProperties()
    .filter(({ flags }) => (flags & compiler.SymbolFlags.Optional) === 0);
  return new Map(properties.map(({ name }) => [name, { node, value: NOT_CONSTANT }]));
}

/**
 * Resolves an expression to its definition, looking through parentheses, type assertions, constants and their
 * properties.
 */
export function definitionOf(context: ReadContext, written: ts.Expression, depth = 0): ts.Expression {
  const inner = depth > DEPTH_MAX ? undefined : stepInto(context, written, depth);
  return inner === undefined ? written : definitionOf(context, inner, depth + 1);
}

function stepInto(context: ReadContext, node: ts.Expression, depth: number): ts.Expression | undefined {
  const { compiler, checker } = context;
  if (
    compiler.isParenthesizedExpression(node) || compiler.isAssertionExpression(node) ||
    compiler.isSatisfiesExpression(node) || compiler.isNonNullExpression(node)
  ) return node.expression;
  if (compiler.isPropertyAccessExpression(node)) {
    const owner = definitionOf(context, node.expression, depth + 1);
    if (compiler.isObjectLiteralExpression(owner)) {
      const last = owner.properties.findLast((one) => one.name === undefined || one.name.getText() === node.name.text);
      return last && initializerOf(context, last);
    }
  } else if (!compiler.isIdentifier(node)) return undefined;
  const isShorthand = compiler.isShorthandPropertyAssignment(node.parent);
  const named = isShorthand ? checker.getShorthandAssignmentValueSymbol(node.parent) : symbolOf(context, node);
  const symbol = named && named.flags & compiler.SymbolFlags.Alias ? checker.getAliasedSymbol(named) : named;
  const declaration = symbol?.valueDeclaration;
  if (declaration === undefined || !compiler.isVariableDeclaration(declaration)) return undefined;
  return compiler.getCombinedNodeFlags(declaration) & compiler.NodeFlags.Const ? declaration.initializer : undefined;
}

function initializerOf({ compiler }: ReadContext, property: ts.ObjectLiteralElementLike): ts.Expression | undefined {
  if (compiler.isPropertyAssignment(property)) return property.initializer;
  return compiler.isShorthandPropertyAssignment(property) ? property.name : undefined;
}

/** The only value of a literal type. */
function literalOf({ compiler: { TypeFlags }, checker }: ReadContext, type: ts.Type): unknown {
  if (type.isStringLiteral() || type.isNumberLiteral()) return type.value;
  if (type.flags & TypeFlags.BigIntLiteral) return BigInt(checker.typeToString(type).slice(0, -1));
  if (type.flags & TypeFlags.BooleanLiteral) return checker.typeToString(type) === "true";
  if (type.flags & TypeFlags.Null) return null;
  return type.flags & TypeFlags.Undefined ? undefined : NOT_CONSTANT;
}

function operated(operator: string, left: unknown, right: unknown): unknown {
  if (operator === "+" && typeof left === "string" && typeof right === "string") return left + right;
  if (typeof left !== "number" || typeof right !== "number") return NOT_CONSTANT;
  const results: { [operator: string]: number } = {
    "+": left + right,
    "-": left - right,
    "*": left * right,
    "/": left / right,
    "**": left ** right,
  };
  return Object.hasOwn(results, operator) ? results[operator] : NOT_CONSTANT;
}
