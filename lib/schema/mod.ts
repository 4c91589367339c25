/**
 * The schema of a service: its functions' parameters and results as data, their fingerprints, and everything made from
 * them.
 *
 * A TypeScript file is the only place where a signature is written down. `typescript/` reads it into a `Schema`, a JSON
 * document that this room checks, compares, prints and compiles. The rest of the project sees documents only.
 *
 * **One document, two forms.** The document keeps names, descriptions and the order of properties, for people. The
 * canonical form (`canonical.ts`) keeps what crosses the wire. Its hash is the gene of a method and the species of a
 * service. Types form a graph, and the canonical form is that graph minimised like an automaton (Moore 1956), its
 * classes numbered by the order of their text. So two types have one form exactly if no value tells them apart,
 * recursive types included. Turned down: a tree with every name inlined, because types that refer to each other have
 * factorially many paths.
 *
 * **Unions are decided when the schema is made.** Plain MessagePack has no room for a tag. So the members are told
 * apart by the category of the first byte, by literals, or by a discriminating property (`union.ts`). The remaining
 * members become one automaton of tests on properties and elements (`alternatives.ts`, `decision.ts`), which encoders,
 * decoders and JSON share. A union is refused only if two members would read one value differently (`lookalikes.ts`).
 * Turned down: trying one member after the other, because the sender then decides how long decoding takes, and the
 * final error names no member. Only members that agree on every value are tried. TypeScript lets an object have the
 * properties of several members. A sender refuses it if no member declares them all (`foreign_properties.ts`).
 *
 * **Constraints of two ages.** The constraints that the first version enforced are part of the fingerprints. Later ones
 * are in `checks`, which the canonical form leaves out. So an unchanged file is the same species to all versions.
 *
 * **Documents come from outside.** A client reads the schema of a server that it does not trust and compiles code from
 * it. `parseSchema` is the only way in: every length and depth has a bound in `limits.ts`, unknown fields are dropped,
 * and the fingerprints are computed again.
 *
 * Rooms inside: `typescript/` reads files into schemas, `codec/` compiles them, `compatibility/` compares two of them,
 * `print/` writes them as TypeScript, `pattern/` keeps regular expressions from hanging a process, `events/` describes
 * the events of a service.
 */
export { type Change, compareMethods, compareSchemas } from "./compatibility/mod.ts";
export { type Codec, compileCheck, compileCodec, compileMethod, type MethodCodec, unknownCodec } from "./codec/mod.ts";
export { type Alternative, type Decision, Row, rowOfPart, type Test } from "./decision.ts";
export { READER_FORMS, schemaForEarlier } from "./earlier_readers.ts";
export * from "./events/mod.ts";
export { canonicalMethod, finishSchema, type SchemaDraft } from "./fingerprint.ts";
export { type MacroAnswer, type MacroInput } from "./macro_signature.ts";
export { parseMethod, parseSchema } from "./parse.ts";
export {
  comment,
  declareModule,
  describeMethod,
  describeSchema,
  documentation,
  methodDocumentation,
  numberFormats,
  RESERVED_WORDS,
  TypePrinter,
  USED_TYPES,
} from "./print/mod.ts";
export { randomValue } from "./random_value.ts";
export { partsOf, resolve, type ResolvedType, unionMembers } from "./resolve.ts";
export type { Annotations, Definitions, ItemBounds, Method, Param, Schema, Type } from "./schema.ts";
export { typeText } from "./type_text.ts";
export { nilMeaning, type UnionPlan, unionPlan } from "./union.ts";
