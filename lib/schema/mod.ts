/**
 * The schema of a service: its functions' parameters and results as data, their fingerprints, and everything made from
 * them.
 *
 * A TypeScript file is the only place where a signature is written down. `typescript/` reads it into a `Schema`, a JSON
 * document that this module checks, compares, prints and compiles. The rest of the project sees documents only.
 *
 * **Parts**, each of which imports only earlier ones:
 *
 *     types/          the data types and the limits of a document
 *     regex/          keeps regular expressions from hanging a process
 *     unions/         tells the members of a union apart
 *     document/       parses, checks and fingerprints documents
 *     codec/          compiles a schema into encoders and decoders
 *     compatibility/  compares two schemas
 *     print/          writes a schema as TypeScript
 *     random/         draws random values of a type
 *     events/         describes the events of a service
 *     json/           typed values as JSON and as arguments of a command
 *     typescript/     reads files into schemas, and loads the compiler on demand
 *
 * This file exports nothing of the last two: import them through their own `mod.ts`.
 */
export {
  type Change,
  compareMethods,
  compareSchemas,
  compareStoredTypes,
  unnoticedMoves,
} from "./compatibility/mod.ts";
export { type Codec, compileCodec, compileMethod, type MethodCodec, unknownCodec } from "./codec/mod.ts";
export { type Decision, nilMeaning, Row, type Test, type UnionPlan, unionPlan } from "./unions/mod.ts";
export { kindsType, objectType, orNull } from "./document/mod.ts";
export { canonicalMethod, finishSchema, parseMethod, parseSchema, positionsOf, sortedByName } from "./document/mod.ts";
export * from "./events/mod.ts";
export {
  type Annotations,
  type Definitions,
  definitionsReached,
  type MacroAnswer,
  type MacroInput,
  type Method,
  omitLabels,
  type Param,
  partsOf,
  resolve,
  type ResolvedType,
  type Schema,
  type Type,
  type TypeOf,
  typesOfMethod,
  typeText,
  unionMembers,
} from "./types/mod.ts";
export * from "./print/mod.ts";
export { randomValue } from "./random/mod.ts";
