/**
 * Parses, checks and fingerprints schema documents.
 *
 * **One document, two forms.** The document keeps names, descriptions and the order of properties, for people. The
 * canonical form (`canonical_form.ts`) keeps only what affects the wire. Its hash is the *gene* of a method and the
 * *species* of a service. Types form a graph, and the canonical form is that graph minimised like an automaton (Moore
 * 1956), with its classes numbered by the order of their text. So two types, even recursive ones, have the same form
 * exactly if no value distinguishes them. Turned down: a tree with every name inlined, because types that refer to each
 * other have factorially many paths.
 *
 * **Old and new constraints.** The constraints that the first version enforced are part of the fingerprints. Later
 * constraints are in `checks`, which the canonical form omits. So an unchanged file has the same species in all
 * versions of Cell.
 *
 * **Documents are untrusted.** A client compiles code from the schema of a server that it does not trust. Every such
 * document passes through `parseSchema`: each length and depth has a bound in `../types/limits.ts`, unknown fields are
 * dropped, and the fingerprints are recomputed.
 */
export { BIGINT_RANGES, INTEGER_RANGES } from "./check_schema.ts";
export { fail, namesOf, record } from "./field_parsers.ts";
export { canonicalMethod, finishSchema, sortedByName } from "./fingerprint.ts";
export { parseMethod, parseSchema } from "./parse_schema.ts";
export { positionsOf } from "./positions.ts";
export { kindsType, objectType, orNull } from "./type_builders.ts";
