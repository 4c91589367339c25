import type ts from "typescript";
import type { ReadContext } from "../read_context.ts";
import { SDK_FILE } from "../program/virtual_files.ts";
import { symbolOf } from "../convert/source_type_nodes.ts";

/** The name of the function of "cell" that a call calls, however it was imported; undefined for other functions. */
export function sdkFunctionOf(context: ReadContext, { expression }: ts.CallExpression): string | undefined {
  return sdkNameOf(context, expression);
}

/** The name of the export of "cell" that an expression names; undefined for anything else. */
export function sdkNameOf(context: ReadContext, expression: ts.Expression): string | undefined {
  const symbol = symbolOf(context, expression);
  return symbol !== undefined && isFromSdk(symbol) ? symbol.name : undefined;
}

/** Whether a type is that of a function which `event(...)` or `keyedDatabase(...)` returns. Such an export is no method. */
export function isSdkHandle(type: ts.Type): boolean {
  const symbol = type.getSymbol();
  return (symbol?.name === "Publisher" || symbol?.name === "KeyedDatabase") && isFromSdk(symbol);
}

/** The calls of functions of "cell" in the user's files, with the name of each function. */
export function sdkCalls(context: ReadContext): Map<ts.CallExpression, string> {
  const { compiler, source } = context;
  const calls = new Map<ts.CallExpression, string>();
  const files = [...source.ownFiles].filter((file) => !file.isDeclarationFile);
  if (!files.some(({ text }) => /["']cell["']/.test(text))) return calls;
  // Filter by name first: resolving every call would take as long as type-checking the program.
  const names = new Set(["event", "method", "EventHandler", "keyedDatabase", "step", "sleep", "wait"]);
  const candidates: ts.CallExpression[] = [];
  const visit = (node: ts.Node): void => {
    if (compiler.isCallExpression(node)) candidates.push(node);
    const isRenaming = compiler.isImportSpecifier(node) || compiler.isExportSpecifier(node);
    if (isRenaming && node.propertyName !== undefined) names.add(node.name.text);
    compiler.forEachChild(node, visit);
  };
  files.forEach(visit);
  for (const call of candidates) {
    const callee = compiler.isPropertyAccessExpression(call.expression) ? call.expression.name : call.expression;
    const name = compiler.isIdentifier(callee) && names.has(callee.text) ? sdkFunctionOf(context, call) : undefined;
    if (name !== undefined) calls.set(call, name);
  }
  return calls;
}

function isFromSdk({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((declaration) => declaration.getSourceFile().fileName === SDK_FILE);
}
