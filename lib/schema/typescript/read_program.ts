import type ts from "typescript";
import {
  reportForeignImports,
  reportMacrosOfServices,
  reportSyntaxErrors,
  reportUnresolvedImports,
} from "./report_source_errors.ts";
import type { ReadContext } from "./read_context.ts";
import { ProblemList } from "./problem_list.ts";
import { convertType, reportExcess } from "./convert/convert_type.ts";
import { DefinitionTable } from "./convert/definition_table.ts";
import { findMethods } from "./methods/find_methods.ts";
import type { MethodOrigin, MethodSource } from "./methods/method_source.ts";
import { type RemoteImports, remoteImports } from "./methods/remote_service_imports.ts";
import { type Doc, docField, docOf, fileDoc } from "./constraints/jsdoc.ts";
import type { Draft } from "./constraint_recovery/name_constrained_versions.ts";
import { type MarkedTypes, markTypes } from "./constraint_recovery/mark_constrained_types.ts";
import { methodOptions } from "./methods/method_options.ts";
import { isProgram, warnOfMainTests } from "./methods/excluded_exports.ts";
import type { ProgramParts, SourceProgram } from "./program/create_program.ts";

import { type EventPlaces, type EventsDraft, readEvents } from "./methods/read_events.ts";
import { readKeyed, withOwnSignature } from "./methods/read_keyed.ts";
import { sdkCalls } from "./methods/sdk_calls.ts";
import { readMethod } from "./methods/signatures.ts";
import { UnionChecks } from "./convert/union_checks.ts";
import type { KeyedService, ServiceEvents } from "../events/mod.ts";
import type { Schema } from "../types/mod.ts";
import type { Problem } from "./problems.ts";
import type { BunTsconfigOptions } from "./program/bun_tsconfig_options.ts";

/** The schema and metadata read from a service file. */
export interface ReadResult {
  /** The service's schema. It has no methods if the file exports nothing callable. */
  schema: Schema;
  /**
   * The absolute paths of the user's files that were read: the entry file, its imports, the declarations that `cell
   * expand` generated for them, and tsconfig.json.
   */
  files: string[];
  remoteImports: RemoteImports;
  /** Whether the default export is a class, of which the service is an instance. */
  defaultClass: boolean;
  /** Set if the file has no methods but runs code when it is loaded. */
  isProgram?: true;
  /** Whether one of the user's files may have a tag `@expand`. */
  mayHaveTags?: true;
  /** Where the runtime finds the function of each method. */
  origins: { [method: string]: MethodOrigin };
  /** The events that the service handles and publishes; undefined if there are none. */
  events?: ServiceEvents;
  /** Where `events` are declared. */
  eventPlaces?: EventPlaces;
  /** The service's keyed methods and workflows; undefined if it has neither, and no keyed database. */
  keyed?: KeyedService;
  /** Warnings, such as for declarations that nothing enforces; undefined if there are none. */
  warnings?: Problem[];
  /** The tsconfig.json options that the runtime and the bundler need; undefined if there are none. */
  runtimeOptions?: BunTsconfigOptions;
}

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
    convertType,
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
    const read = readMethod(context, withOwnSignature(context, source, options), options.values);
    if (read !== undefined) attempt.draft.methods[source.name] = read;
  }
  definitions.finish();
  if (!definitions.isTooLarge) context.unionChecks.run(definitions.types, problems);
  else if (problems.size === 0) reportExcess(context, definitions.excess!, sources[0]!.place);
  const calls = sdkCalls(context);
  const events = readEvents(context, optioned, attempt.draft, calls);
  const keyed = readKeyed(context, optioned, attempt.draft, calls);
  if (sources.length === 0) warnOfMainTests(context);
  const about = {
    ...serviceDoc(context, defaultClass),
    remoteImports: remoteImports(context),
    defaultClass: defaultClass !== undefined,
    ...keyed && { keyed },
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
