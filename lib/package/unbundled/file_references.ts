import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type ts from "typescript";
import { type Edge, isInstalled, isPackageName, SCRIPT_NAME } from "../bundler/mod.ts";
import { isInside } from "./file_patterns.ts";
import { OWN, PathEvaluator, UNKNOWN } from "./path_evaluator.ts";

/** A place where the user's code names files that the bundler does not follow. */
export interface Reference {
  /** The source position, as FILE:LINE. */
  readonly place: string;
  /** The absolute path, with `*` for computed parts. Undefined if no part is known. */
  readonly pattern: string | undefined;
  /**
   * How the path is used. "worker" starts a thread from a path in the working directory, and "write" writes to the
   * path.
   */
  readonly kind: "import" | "path" | "worker" | "write";
}

/** A `require` of an npm package, which the bundler does not follow when `createRequire` has made the function. */
export interface Requirement {
  /** The source position, as FILE:LINE. */
  readonly place: string;
  readonly specifier: string;
  /** Whether the call is inside a `try` or a function. */
  readonly isLazy: boolean;
}

/** The paths and packages that one of the user's files refers to. */
export interface OwnReferences {
  readonly references: Reference[];
  readonly requirements: Requirement[];
}

/** Matches calls that take the module's own path but open no file. */
const HARMLESS = /^[\w.]*\b(?:createRequire|basename|log)\(/;
const WRITER = /\b(?:(?:writeFile|appendFile|truncate)(?:Sync)?|createWriteStream|Bun\.write)$/;
/** A call of `createRequire`, and a name that is given to its result. */
const MADE_REQUIRE = /^[\w.]*\bcreateRequire\([^()]*\)$/;
const NAMED_REQUIRE = /([\w$]+)\s*(?::[\w.\s]+)?=\s*[\w.]*\bcreateRequire\(/g;

/**
 * Returns a function that finds the references in one of the user's files. It follows constants across the imports in
 * `edges`.
 */
export function referenceReader(compiler: typeof ts, edges: readonly Edge[]): (file: string) => OwnReferences {
  const imports = Map.groupBy(edges, ({ importer }) => importer);
  const parsed = new Map<string, PathEvaluator>();
  const valuesOf = (file: string): PathEvaluator => {
    if (parsed.has(file)) return parsed.get(file)!;
    const source = compiler.createSourceFile(file, readFileSync(file, "utf8"), compiler.ScriptTarget.ESNext, true);
    const values = new PathEvaluator(compiler, source, (specifier) => {
      const other = imports.get(file)?.find((edge) => edge.specifier === specifier)?.file;
      return other === undefined || isInstalled(other) || !SCRIPT_NAME.test(other) ? undefined : valuesOf(other);
    });
    parsed.set(file, values);
    return values;
  };
  return (file) => ownReferences(compiler, file, valuesOf(file));
}

/** Finds the paths that a file derives from its own location, and its computed imports, workers and `require` calls. */
function ownReferences(compiler: typeof ts, file: string, values: PathEvaluator): OwnReferences {
  const { source } = values;
  const references: Reference[] = [];
  const requirements: Requirement[] = [];
  const requirers = new Set(["require", ...[...source.text.matchAll(NAMED_REQUIRE)].map(([, name]) => name)]);
  const placeOf = (node: ts.Node): string =>
    `${file}:${source.getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
  const add = (node: ts.Node, kind: Reference["kind"], value: string): void => {
    const pattern = value.startsWith(OWN) ? value.slice(OWN.length).replace(/\0+/g, "*") : undefined;
    references.push({ place: placeOf(node), kind, pattern });
  };
  const visit = (node: ts.Node): void => {
    if (compiler.isImportDeclaration(node)) {
      const path = values.beside(values.of(node.moduleSpecifier));
      if (node.attributes !== undefined && path.startsWith(OWN)) add(node, "path", path);
      return;
    }
    if (compiler.isTypeNode(node)) return;
    const [callee, first] = compiler.isCallExpression(node) || compiler.isNewExpression(node)
      ? [node.expression.getText(), node.arguments?.[0]]
      : ["", undefined];
    if (first !== undefined && (callee === "import" || requirers.has(callee) || MADE_REQUIRE.test(callee))) {
      const value = values.beside(values.of(first).replace(/^file:\/\//, ""));
      if (value.startsWith(OWN) || value.includes(UNKNOWN)) add(node, "import", value);
      else if (callee !== "import" && isPackageName(value)) {
        const isLazy = compiler.findAncestor(
          node,
          (above) => compiler.isTryStatement(above) || compiler.isFunctionLike(above),
        );
        requirements.push({ place: placeOf(node), specifier: value, isLazy: isLazy !== undefined });
      }
      return;
    }
    if (first !== undefined && /\bWorker$/.test(callee) && /^\.\.?\/[^\0]*$/.test(values.of(first))) {
      return add(node, "worker", OWN + join("/", values.of(first)));
    }
    const value = compiler.isExpression(node) && !isName(compiler, node)
      ? values.of(node).replace(/^file:\/\//, "")
      : "";
    if (!value.startsWith(OWN)) return void compiler.forEachChild(node, visit);
    // Skip uses of the module's own location that open no file, such as storing its folder in a constant or comparing a
    // value with its path.
    const path = value.slice(OWN.length).replace(/\/$/, "");
    const isOwnPlace = path === file || isInside(dirname(file), path);
    if (
      isOwnPlace &&
      (path === file || compiler.isVariableDeclaration(node.parent) || HARMLESS.test(node.parent.getText()))
    ) return;
    add(node, isWritten(compiler, node) ? "write" : "path", value);
  };
  visit(source);
  return { references, requirements };
}

/** Whether an expression is the file that a call writes into. */
function isWritten(compiler: typeof ts, node: ts.Node): boolean {
  const call = node.parent;
  if (!compiler.isCallExpression(call) && !compiler.isNewExpression(call)) return false;
  const callee = call.expression.getText();
  const second = call.arguments?.[1]?.getText() ?? "";
  if (call.arguments?.[0] !== node) return false;
  if (/\bDatabase(?:Sync)?(?:\.open)?$/.test(callee)) return !/readonly/i.test(second);
  return WRITER.test(callee) || (/\bopen(?:Sync)?$/.test(callee) && /^["'`](?:[wa]|r\+)/.test(second));
}

/** Whether an identifier is the name of a declaration or a property. */
function isName(compiler: typeof ts, node: ts.Node): boolean {
  return (node.parent as { name?: ts.Node }).name === node && !compiler.isShorthandPropertyAssignment(node.parent);
}
