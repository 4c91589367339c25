import { dirname, join } from "node:path";
import type ts from "typescript";

/** A placeholder for a part of a value that is known only at run time. */
export const UNKNOWN = "\0";
/** A prefix that marks a path as derived from the module's own location. */
export const OWN = "\x01";
/** The maximum depth for following constants that are defined by other constants. */
const DEPTH_MAX = 16;
/** Functions that give the same path in another form. */
const CONVERSIONS = new Set(["fileURLToPath", "pathToFileURL", "normalize", "String"]);

/** Returns the evaluator for the user's file that a specifier resolves to, or undefined for any other module. */
export type Imported = (specifier: string) => PathEvaluator | undefined;

/** Statically evaluates the path expressions in one source file, as far as possible. */
export class PathEvaluator {
  /** The initializer of each constant. Null for a name that is declared more than once. */
  readonly #constants = new Map<string, ts.Expression | null>();
  /** Where each imported or re-exported name comes from. A whole module has no `name`. */
  readonly #imports = new Map<string, { specifier: string; name?: string }>();
  /** The specifiers of `export * from`. */
  readonly #passedOn: string[] = [];
  readonly #exported = new Map<string, string>();

  constructor(
    private readonly compiler: typeof ts,
    readonly source: ts.SourceFile,
    private readonly imported: Imported,
  ) {
    const visit = (node: ts.Node, specifier?: string): void => {
      if ((compiler.isVariableDeclaration(node) || compiler.isParameter(node)) && compiler.isIdentifier(node.name)) {
        const isConstant = (node.parent.flags & compiler.NodeFlags.Const) !== 0 && !this.#constants.has(node.name.text);
        this.#constants.set(node.name.text, (isConstant ? node.initializer : undefined) ?? null);
      } else if ((compiler.isImportDeclaration(node) || compiler.isExportDeclaration(node)) && node.moduleSpecifier) {
        specifier = this.of(node.moduleSpecifier);
        if (compiler.isExportDeclaration(node) && node.exportClause === undefined) this.#passedOn.push(specifier);
      } else if (specifier !== undefined && (compiler.isImportSpecifier(node) || compiler.isExportSpecifier(node))) {
        this.#imports.set(node.name.text, { specifier, name: (node.propertyName ?? node.name).text });
      } else if (specifier !== undefined && compiler.isNamespaceImport(node)) {
        this.#imports.set(node.name.text, { specifier });
      }
      compiler.forEachChild(node, (child) => visit(child, specifier));
    };
    visit(source);
  }

  /** Evaluates an expression to a string, with UNKNOWN for the parts that are known only at run time. */
  of(node: ts.Node | undefined, depth = 0): string {
    const { compiler } = this;
    if (node === undefined || depth > DEPTH_MAX) return UNKNOWN;
    const of = (inner: ts.Node | undefined): string => this.of(inner, depth + 1);
    if (compiler.isStringLiteralLike(node)) return node.text;
    if (compiler.isTemplateExpression(node)) {
      return node.head.text + node.templateSpans.map((span) => of(span.expression) + span.literal.text).join("");
    }
    if (compiler.isBinaryExpression(node) && node.operatorToken.kind === compiler.SyntaxKind.PlusToken) {
      return of(node.left) + of(node.right);
    }
    if (
      compiler.isParenthesizedExpression(node) || compiler.isAsExpression(node) || compiler.isNonNullExpression(node)
    ) {
      return of(node.expression);
    }
    if (compiler.isIdentifier(node)) return this.#place(node.text) ?? this.#named(node.text, depth);
    if (compiler.isPropertyAccessExpression(node)) {
      if (compiler.isMetaProperty(node.expression)) return this.#place(`meta.${node.name.text}`) ?? UNKNOWN;
      const from = compiler.isIdentifier(node.expression) ? this.#imports.get(node.expression.text) : undefined;
      if (from !== undefined && from.name === undefined) return this.#from(from.specifier, node.name.text, depth);
      return node.name.text === "href" || node.name.text === "pathname" ? of(node.expression) : UNKNOWN;
    }
    if (!compiler.isCallExpression(node) && !compiler.isNewExpression(node)) return UNKNOWN;
    const callee = node.expression;
    const [receiver, name] = compiler.isPropertyAccessExpression(callee)
      ? [callee.expression, callee.name.text]
      : [undefined, compiler.isIdentifier(callee) ? callee.text : ""];
    if (name === "toString") return of(receiver);
    const args = (): string[] => (node.arguments ?? []).map(of);
    if (name === "resolve" && /^(?:import\.meta|require)$/.test(receiver?.getText() ?? "")) {
      return this.beside(args()[0]);
    }
    if (name === "join" || name === "resolve") return receiver?.getText() === "Promise" ? UNKNOWN : joined(args());
    if (name === "dirname") return joined([args()[0] ?? UNKNOWN, ".."]);
    if (name === "URL") {
      const [path = UNKNOWN, base] = args();
      return base === undefined ? path : base.startsWith(OWN) ? joined([base.replace(/[^/]*$/, ""), path]) : UNKNOWN;
    }
    return CONVERSIONS.has(name) ? args()[0] ?? UNKNOWN : UNKNOWN;
  }

  /** Resolves a relative specifier against this module's folder. A package name is returned unchanged. */
  beside(specifier = UNKNOWN): string {
    return specifier.startsWith(".") ? joined([this.#place("__dirname")!, specifier]) : specifier;
  }

  #named(name: string, depth: number): string {
    if (this.#constants.has(name)) return this.of(this.#constants.get(name) ?? undefined, depth + 1);
    const from = this.#imports.get(name);
    if (from?.name !== undefined) return this.#from(from.specifier, from.name, depth);
    return this.#passedOn.map((specifier) => this.#from(specifier, name, depth)).find((value) => value !== UNKNOWN) ??
      UNKNOWN;
  }

  /** The value that another module exports under a name. */
  #from(specifier: string, name: string, depth: number): string {
    const other = depth > DEPTH_MAX ? undefined : this.imported(specifier);
    if (other === undefined) return UNKNOWN;
    // Store a placeholder first, so that circular re-exports do not recurse endlessly.
    if (!other.#exported.has(name)) other.#exported.set(name, UNKNOWN).set(name, other.#named(name, depth + 1));
    return other.#exported.get(name)!;
  }

  #place(name: string): string | undefined {
    const { fileName } = this.source;
    if (/^(?:__dirname|meta\.dir|meta\.dirname)$/.test(name)) return OWN + dirname(fileName);
    return /^(?:__filename|meta\.(?:url|path|filename))$/.test(name) ? OWN + fileName : undefined;
  }
}

/** Joins path parts. It keeps a trailing slash, which marks a URL as a folder. */
function joined(parts: readonly string[]): string {
  const from = Math.max(0, parts.findLastIndex((part) => part.startsWith(OWN)));
  const [first = UNKNOWN, ...others] = parts.slice(from);
  return first.startsWith(OWN) ? OWN + join(first.slice(OWN.length), ...others) : join(first, ...others);
}
