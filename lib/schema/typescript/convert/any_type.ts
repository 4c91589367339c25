import type ts from "typescript";
import { didYouMean } from "../../../base/mod.ts";
import { isOwnFile, type ReadContext } from "../read_context.ts";
import type { Place } from "../place.ts";
import { symbolOf, type Written } from "./source_type_nodes.ts";

const IS_ANY = "the type is any, which says nothing about what crosses the wire";
const ANYTHING = "write the type, or unknown for any value";

/** The number types of the module `cell`. */
const SIZED_NUMBER = /^([iu](8|16|32|64)|f32)$/;

/**
 * Whether `any` is accepted as `unknown`: in the types of npm packages, which users cannot change, and as the type of
 * an object's arbitrary properties, for which TypeScript has no other short name.
 */
export function meansUnknown(context: ReadContext, written: Written, isProperty = false): boolean {
  const isKeyword = written?.kind === context.compiler.SyntaxKind.AnyKeyword;
  if (!isForeign(context, written) && !(isProperty && (isKeyword || written === undefined))) return false;
  // The type may resolve once more declarations are loaded.
  if (!isKeyword) context.problems.hasUnknownType = true;
  return true;
}

/** Whether a type was written in a package, where its users cannot change it. */
export function isForeign(context: ReadContext, written: Written): boolean {
  return written !== undefined && !isOwnFile(context, written.getSourceFile());
}

/** Reports why a type is `any`: an unknown name, a module without types, or `any` itself. */
export function reportAny(context: ReadContext, place: Place, written: Written): void {
  const { problems, source } = context;
  problems.hasUnknownType = true;
  const culprit = written === undefined ? undefined : findUnresolved(context, written);
  if (culprit?.module?.hasTypes) {
    const { node, name, module } = culprit;
    const missing = { module: module.specifier, name };
    problems.add({ ...place, node }, `"${module.specifier}" exports no type named ${name}`, "", missing);
    return;
  }
  if (culprit?.module !== undefined) {
    const { specifier } = culprit.module;
    const message = `the type comes from "${specifier}", whose types are not known`;
    problems.add(place, message, adviceFor(specifier), { module: specifier });
    return;
  }
  if (culprit !== undefined && context.isPageOnly(culprit.name)) {
    problems.add(
      { ...place, node: culprit.node },
      `${culprit.name} belongs to a browser's page and cannot cross the wire`,
      "send the data that is needed of it",
    );
    return;
  }
  if (culprit !== undefined) {
    const hint = SIZED_NUMBER.test(culprit.name)
      ? `write import type { ${culprit.name} } from "cell"`
      : `declare or import it.${didYouMean(culprit.name, typesInScope(context, culprit.node))}`;
    problems.add({ ...place, node: culprit.node }, `there is no type named ${culprit.name}`, hint.replace(/\.$/, ""));
    return;
  }
  const unknownRemote = [...source.remotes].find(([, declarations]) => declarations === undefined)?.[0];
  if (unknownRemote !== undefined) {
    const module = `cell:${unknownRemote}`;
    const advice = `if it comes from "${module}", run \`cell check\` first; otherwise ${ANYTHING}`;
    problems.add(place, IS_ANY, advice, { module });
  } else if (written === undefined) problems.addInferredAny(place, IS_ANY, ANYTHING);
  else problems.add(place, IS_ANY, ANYTHING);
}

/** Returns the advice for a module without types. */
export function adviceFor(module: string): string {
  return module.startsWith("cell:")
    ? "run `cell check` first, while that service runs: it fetches the types"
    : "declare its types, or write a type of your own";
}

interface Unresolved {
  name: string;
  node: ts.Node;
  /** The module that the name is imported from. */
  module?: { specifier: string; hasTypes: boolean };
}

/** Returns the first name in a type node that the checker cannot resolve. */
function findUnresolved(context: ReadContext, root: ts.Node): Unresolved | undefined {
  const { compiler, checker } = context;
  if (compiler.isTypeReferenceNode(root) && symbolOf(context, root.typeName)?.declarations === undefined) {
    const { typeName } = root;
    const first = firstName(context, typeName);
    const imported = checker.getSymbolsInScope(root, compiler.SymbolFlags.Alias).find(({ name }) =>
      name === first.text
    );
    const module = imported && importedFrom(context, imported);
    return { name: typeName.getText(), node: typeName, ...(module === undefined ? {} : { module }) };
  }
  return compiler.forEachChild(root, (child) => findUnresolved(context, child));
}

function firstName(context: ReadContext, name: ts.EntityName): ts.Identifier {
  return context.compiler.isQualifiedName(name) ? firstName(context, name.left) : name;
}

/** The module of an import: one without types, or one that only lacks the name. */
function importedFrom(context: ReadContext, symbol: ts.Symbol): Unresolved["module"] {
  const { compiler, checker } = context;
  for (let node: ts.Node | undefined = symbol.declarations?.[0]; node !== undefined; node = node.parent) {
    if (!compiler.isImportDeclaration(node)) continue;
    const module = checker.getSymbolAtLocation(node.moduleSpecifier);
    const hasTypes = (module?.declarations ?? []).some((declaration) =>
      compiler.isSourceFile(declaration) ||
      (compiler.isModuleDeclaration(declaration) && declaration.body !== undefined)
    );
    return { specifier: (node.moduleSpecifier as ts.StringLiteral).text, hasTypes };
  }
  return undefined;
}

function typesInScope(context: ReadContext, node: ts.Node): string[] {
  return context.checker.getSymbolsInScope(node, context.compiler.SymbolFlags.Type).map((symbol) => symbol.name);
}
