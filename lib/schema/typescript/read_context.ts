import type ts from "typescript";
import type { DefinitionTable } from "./convert/definition_table.ts";
import type { Doc } from "./constraints/jsdoc.ts";
import type { SourceProgram } from "./program/create_program.ts";
import type { UnionChecks } from "./convert/union_checks.ts";
import { isVirtual, serviceOfRemoteFile } from "./program/virtual_files.ts";
import { ProblemList } from "./problem_list.ts";
import type { Place } from "./place.ts";
import type { Type } from "../types/mod.ts";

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
  /** `convertType`, for the converters that it calls and that call it again for the parts of their types. */
  readonly convertType: (context: ReadContext, type: ts.Type, place: Place, written?: ts.TypeNode) => Type;
  /** Whether a name is a DOM-only global. */
  isPageOnly(name: string): boolean;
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
