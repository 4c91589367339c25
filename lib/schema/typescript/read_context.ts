import type ts from "typescript";
import type { DefinitionTable } from "./convert/definition_table.ts";
import type { Doc } from "./constraints/jsdoc.ts";
import { locate, type Problem } from "./problems.ts";
import type { SourceProgram } from "./program/create_program.ts";
import type { UnionChecks } from "./convert/union_checks.ts";
import { isVirtual, serviceOfRemoteFile } from "./program/virtual_files.ts";

/** The state shared by all steps of reading a schema. */
export interface ReadContext {
  readonly compiler: typeof ts;
  readonly checker: ts.TypeChecker;
  readonly source: SourceProgram;
  readonly definitions: DefinitionTable;
  /** The anonymous types that are currently being converted. */
  readonly enclosing: Set<ts.Type>;
  readonly unionChecks: UnionChecks;
  readonly problems: ProblemList;
  /**
   * The JSDoc comments that have constraints, indexed by marker number; set only in the second pass. The type checker
   * drops such a comment when it resolves an alias, so that pass tags each commented type with a numbered marker
   * property. See `constraint_recovery/mark_constrained_types.ts`.
   */
  readonly marks?: readonly Doc[];
  /** Whether a name is a DOM-only global. */
  isPageOnly(name: string): boolean;
}

/** The location of a type within a signature. */
export interface Place {
  /** The path for error messages, such as `save → args[0].options`. */
  path: string;
  /** The nearest declaration in a file that the user wrote: where an editor should jump to. */
  node: ts.Node;
  /** The number of anonymous types that enclose this type. */
  depth: number;
  /** The number of instantiations of each generic type that enclose this type. */
  generics?: ReadonlyMap<ts.Symbol, number>;
}

/** A path in a message is cut in its middle after this many characters. */
const PATH_LENGTH_MAX = 200;

/** Returns the location of a nested type, with `step` appended to the path. */
export function inside(place: Place, step: string, node?: ts.Node): Place {
  return { ...place, path: place.path + step, node: node ?? place.node, depth: place.depth + 1 };
}

/** Collects problems, without duplicates. */
export class ProblemList {
  /** Whether a type was unresolved. Loading more declarations might resolve it. */
  hasUnknownType = false;
  /** Whether an import was unresolved. An ambient module declaration might still cover it. */
  hasUnknownModule = false;
  /** Whether a type exceeded the nesting limit, as an infinitely nested type does. */
  isTooDeep = false;
  /** Diagnostics that do not prevent the file from being a service. */
  readonly warnings = new Map<string, Problem>();
  private readonly found = new Map<string, Problem>();

  add(place: Place, message: string, hint: string, missing?: Problem["missing"]): void {
    const file = place.node.getSourceFile();
    const start = place.node.getStart(file);
    this.addAt(file, start, place.node.getEnd() - start, {
      path: place.path,
      message,
      hint,
      ...missing && { missing },
    });
  }

  /** Records a warning at a location. */
  warn(place: Place, message: string): void {
    const file = place.node.getSourceFile();
    const start = place.node.getStart(file);
    this.addAt(file, start, place.node.getEnd() - start, { path: place.path, message }, this.warnings);
  }

  addAt(
    file: ts.SourceFile,
    offset: number,
    length: number,
    { path = "", message, hint = "", missing }: Partial<Problem> & { message: string },
    list = this.found,
  ): void {
    const key = `${file.fileName}:${offset}:${message}`;
    if (list.has(key)) return;
    list.set(key, {
      file: file.fileName,
      ...locate(file.text, offset, length),
      path: shortened(path),
      message,
      hint,
      ...missing && { missing },
    });
  }

  /** Returns the problems in source order. */
  sorted(list: ReadonlyMap<string, Problem> = this.found): Problem[] {
    const order = (a: Problem, b: Problem): number =>
      a.file < b.file ? -1 : a.file > b.file ? 1 : a.line - b.line || a.column - b.column;
    return [...list.values()].sort(order);
  }

  get size(): number {
    return this.found.size;
  }
}

function shortened(path: string): string {
  if (path.length <= PATH_LENGTH_MAX) return path;
  return `${path.slice(0, PATH_LENGTH_MAX / 2)}...${path.slice(-PATH_LENGTH_MAX / 2)}`;
}

/** Whether a symbol is declared by TypeScript's library, the SDK, Bun or Node: not by the user or a package. */
export function isFromLibrary(symbol: ts.Symbol): boolean {
  const declarations = symbol.declarations ?? [];
  return declarations.length > 0 && declarations.some((node) => isLibraryPath(node.getSourceFile().fileName));
}

function isLibraryPath(path: string): boolean {
  if (isVirtual(path)) return serviceOfRemoteFile(path) === undefined;
  return /\/node_modules\/(@types\/(node|bun)|bun-types|undici-types)\//.test(path);
}

/** The node itself if it is in a file that the user wrote. */
export function ownNode(context: ReadContext, node: ts.Node | undefined): ts.Node | undefined {
  return node !== undefined && isOwnFile(context, node.getSourceFile()) ? node : undefined;
}

/** Whether the user wrote a file. */
export function isOwnFile(context: ReadContext, file: ts.SourceFile): boolean {
  return context.source.ownFiles.has(file);
}

/** Returns the node that diagnostics point to for a declaration: its name, if it has one. */
export function nameNode(declaration: ts.Node): ts.Node {
  return (declaration as ts.Node as { name?: ts.Node }).name ?? declaration;
}
