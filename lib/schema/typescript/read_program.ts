import type ts from "typescript";
import {
  reportForeignImports,
  reportMacrosOfServices,
  reportSyntaxErrors,
  reportUnresolvedImports,
} from "./report_source_errors.ts";
import { ProblemList, type ReadContext } from "./read_context.ts";
import { reportExcess } from "./convert/convert_type.ts";
import { DefinitionTable } from "./convert/definition_table.ts";
import { findMethods, type MethodSource } from "./methods/find_methods.ts";
import { remoteImports } from "./methods/remote_service_imports.ts";
import { type Doc, docField, docOf, fileDoc } from "./constraints/jsdoc.ts";
import type { Draft } from "./constraint_recovery/name_constrained_versions.ts";
import { type MarkedTypes, markTypes } from "./constraint_recovery/mark_constrained_types.ts";
import { methodOptions } from "./methods/method_options.ts";
import { isProgram, warnOfMainTests } from "./methods/excluded_exports.ts";
import type { ProgramParts, SourceProgram } from "./program/create_program.ts";
import type { ReadResult } from "./read_service_schema.ts";
import { type EventsDraft, readEvents } from "./methods/read_events.ts";
import { readMethod } from "./methods/signatures.ts";
import { UnionChecks } from "./convert/union_checks.ts";

/** The result of reading a program. It holds no reference to the checker, which takes most of the memory. */
export interface ProgramReading {
  problems: ProblemList;
  draft: Draft;
  /** The service's events. Undefined if the program could not be read at all. */
  events?: EventsDraft;
  /** The remaining fields of the `ReadResult`. Undefined if the attempt had problems. */
  about: Omit<ReadResult, "schema" | "files" | "runtimeOptions"> & { doc?: string } | undefined;
  /** The sources for a second type-checking pass, which recovers the JSDoc constraints that the checker has dropped. */
  marked: MarkedTypes | undefined;
  /** Where each method is declared, and whether the type of its result is written there. */
  methods: ReadonlyMap<string, { node: ts.Node; hasResultType: boolean }>;
}

/**
 * Reads the methods, types and events of a TypeScript program. `marks` is given in the second pass, which recovers the
 * JSDoc constraints that the type checker drops; it has the comment that each marker type stands for.
 */
export function readProgram(
  source: SourceProgram,
  { compiler, library }: ProgramParts,
  marks?: readonly Doc[],
): ProgramReading {
  const context: ReadContext = {
    compiler,
    checker: source.program.getTypeChecker(),
    source,
    definitions: new DefinitionTable(),
    enclosing: new Set(),
    unionChecks: new UnionChecks(),
    problems: new ProblemList(),
    isPageOnly: (type) => library.isPageOnly(type),
    ...(marks === undefined ? {} : { marks }),
  };
  const { problems, definitions } = context;
  const attempt = { problems, draft: { methods: {}, types: definitions.types } as Draft };
  reportForeignImports(context);
  reportSyntaxErrors(context);
  reportMacrosOfServices(context);
  reportUnresolvedImports(context);
  if (problems.size > 0) return { ...attempt, about: undefined, marked: undefined, methods: new Map() };
  const { methods: sources, defaultClass } = findMethods(context);
  const optioned = sources.map((source) => ({ source, options: methodOptions(context, source) }));
  for (const { source, options } of optioned) {
    const read = readMethod(context, source, options.values);
    if (read !== undefined) attempt.draft.methods[source.name] = read;
  }
  definitions.finish();
  if (!definitions.isTooLarge) context.unionChecks.run(definitions.types, problems);
  else if (problems.size === 0) reportExcess(context, definitions.excess!, sources[0]!.place);
  const events = readEvents(context, optioned, attempt.draft);
  if (sources.length === 0) warnOfMainTests(context);
  const about = {
    ...serviceDoc(context, defaultClass),
    remoteImports: remoteImports(context),
    defaultClass: defaultClass !== undefined,
    ...(sources.length === 0 && isProgram(context) ? { isProgram: true as const } : {}),
    origins: Object.fromEntries(sources.map((method) => [method.name, method.origin])),
  };
  const methods = new Map(
    sources.map((method) => [method.name, { node: method.place.node, hasResultType: hasResultType(method) }]),
  );
  const isMarked = marks !== undefined || problems.size > 0;
  return { ...attempt, events, about, marked: isMarked ? undefined : markTypes(context), methods };
}

/** Whether the type of a method's result is written, not inferred. */
function hasResultType({ type }: MethodSource): boolean {
  return type.getCallSignatures()[0]?.declaration?.type !== undefined;
}

function serviceDoc({ compiler, source }: ReadContext, defaultClass: ts.Node | undefined): { doc?: string } {
  return docField((defaultClass && docOf(compiler, defaultClass)) ?? fileDoc(compiler, source.entry));
}
