/**
 * Distinguishes the members of a union. The plan for doing so is computed when the schema is built.
 *
 * Plain MessagePack has no room for a tag. So members are distinguished by the category of the first byte, by literals,
 * or by a discriminating property (`union_plan.ts`). The remaining members are compiled into one automaton of tests on
 * properties and elements (`build_decision.ts`, `decision_automaton.ts`), which encoders, decoders and JSON share. A
 * union is rejected only if two members would decode one value differently (`ambiguous_encodings.ts`). Turned down:
 * trying each member in turn, because the sender then controls how long decoding takes, and the final error names no
 * member. Members are tried in turn only if they agree on every value.
 *
 * TypeScript lets an object have the properties of several members. The sender rejects such an object if no member
 * declares them all (`other_member_properties.ts`).
 */
export { admissionAt, areDisjoint, NOTHING_THERE } from "./allowed_values.ts";
export { type Choice, type Decision, type Finding, Row, rowOfPart, type Test } from "./decision_automaton.ts";
export { type Alternative } from "./other_member_properties.ts";
export { nilMeaning, type ScalarCategory, type UnionPlan, unionPlan } from "./union_plan.ts";
