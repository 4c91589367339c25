import type ts from "typescript";
import { isFromLibrary, ownNode, type ReadContext } from "../read_context.ts";
import { docOf } from "../constraints/jsdoc.ts";

/** Matches source text that suggests a running program: starting a server, `await` or `setInterval`. */
const STARTS = /\b(?:serve|listen|createServer|\w*Server)\s*\(|\bawait\b|\bsetInterval\b/;
/**
 * The maximum number of function properties that a package's function may have and still count as a method. A debounced
 * or memoized function has a few; an app has dozens.
 */
const HELPERS_MAX = 8;
const MAIN_TEST = /^(?:require|import\.meta)\.main$/;
const NOT_MAIN =
  "the main program is Cell, so what this file does only as the main module is not done. Remove the condition";

/** Whether the comment of a declaration, or of the statement that it is part of, says `@internal`. */
export function isInternal({ compiler }: ReadContext, declaration: ts.Node | undefined): boolean {
  if (declaration === undefined || compiler.isSourceFile(declaration)) return false;
  const isPart = compiler.isVariableDeclaration(declaration) || compiler.isExportSpecifier(declaration);
  return [declaration, ...(isPart ? [declaration.parent.parent] : [])].some((node) => {
    const doc = docOf(compiler, node);
    return doc !== undefined &&
      (doc.tags.some(({ name }) => name === "internal") || /(?<!\S)@internal\b/.test(doc.description));
  });
}

/**
 * Whether a type is a callable object from a package: an Express app, a router, an axios or knex client, the template
 * tag of an SQL library.
 */
export function isCallableObject(context: ReadContext, type: ts.Type): boolean {
  const { checker } = context;
  const signatures = type.getCallSignatures();
  if (signatures.some(({ declaration }) => ownNode(context, declaration) !== undefined)) return false;
  const functions = checker.getPropertiesOfType(type).filter((property) =>
    !isFromLibrary(property) && checker.getTypeOfSymbol(property).getCallSignatures().length > 0
  );
  return functions.length > (signatures.length > 1 ? 0 : HELPERS_MAX);
}

/** Whether the entry does something when it is loaded, beside declaring things. */
export function isProgram({ compiler, checker, source }: ReadContext): boolean {
  return source.entry.statements.some((statement) => {
    if (compiler.isImportDeclaration(statement)) return statement.importClause === undefined;
    if (compiler.isExportAssignment(statement)) {
      const { expression } = statement;
      return checker.getTypeAtLocation(expression).getProperty("fetch") !== undefined ||
        (!compiler.isObjectLiteralExpression(expression) && STARTS.test(expression.getText()));
    }
    if (!compiler.isVariableStatement(statement)) {
      return !compiler.SyntaxKind[statement.kind]!.endsWith("Declaration") && !compiler.isEmptyStatement(statement);
    }
    return statement.declarationList.declarations.some(({ initializer }) =>
      initializer !== undefined && !compiler.isFunctionLike(initializer) && STARTS.test(initializer.getText())
    );
  });
}

/** Warns of `import.meta.main` and `require.main`. Cell is the main module, so the code that they guard never runs. */
export function warnOfMainTests({ compiler, source, problems }: ReadContext): void {
  const visit = (node: ts.Node): void => {
    if (compiler.isPropertyAccessExpression(node) && MAIN_TEST.test(node.getText())) {
      problems.warn({ path: node.getText(), node, depth: 0 }, NOT_MAIN);
    } else compiler.forEachChild(node, visit);
  };
  if (source.entry.text.includes(".main")) visit(source.entry);
}
