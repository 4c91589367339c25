/**
 * Parses, checks and fingerprints schema documents. `downgrade_schema.ts` rewrites one for the readers of earlier versions.
 *
 * **One document, two forms.** The document keeps names, descriptions and the order of properties, for people. The
 * canonical form (`canonical_form.ts`) keeps what crosses the wire. Its hash is the gene of a method and the species of a
 * service. Types form a graph, and the canonical form is that graph minimised like an automaton (Moore 1956), its
 * classes numbered by the order of their text. So two types have one form exactly if no value tells them apart,
 * recursive types included. Turned down: a tree with every name inlined, because types that refer to each other have
 * factorially many paths.
 *
 * **Constraints of two ages.** The constraints that the first version enforced are part of the fingerprints. Later ones
 * are in `checks`, which the canonical form leaves out. So an unchanged file is the same species to all versions.
 *
 * **Documents come from outside.** A client reads the schema of a server that it does not trust and compiles code from
 * it. `parseSchema` is the only way in: every length and depth has a bound in `../types/limits.ts`, unknown fields are dropped,
 * and the fingerprints are computed again.
 */
export { BIGINT_RANGES, INTEGER_RANGES } from "./check_schema.ts";
export { READER_FORMS, schemaForEarlier } from "./downgrade_schema.ts";
export { fail, namesOf, record } from "./field_parsers.ts";
export { canonicalMethod, finishSchema, type SchemaDraft } from "./fingerprint.ts";
export { parseMethod, parseSchema } from "./parse_schema.ts";
