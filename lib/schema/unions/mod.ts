/**
 * Tells the members of a union apart. Unions are decided when the schema is made.
 *
 * Plain MessagePack has no place for a tag. So the members are told apart by the category of the first byte, by literals, or by a
 * discriminating property (`union_plan.ts`). The remaining members become one automaton of tests on properties and elements
 * (`build_decision.ts`, `decision_automaton.ts`), which encoders, decoders and JSON share. A union is refused only if two members
 * would read one value differently (`ambiguous_encodings.ts`). Turned down: trying one member after the other, because the sender
 * then decides how long decoding takes, and the final error names no member. Only members that agree on every value are tried.
 *
 * TypeScript lets an object have the properties of several members. A sender refuses it if no member declares them all
 * (`other_member_properties.ts`).
 */
export { admissionAt, areDisjoint, NOTHING_THERE } from "./allowed_values.ts";
export {
  type Alternative,
  type Choice,
  type Decision,
  type Finding,
  Row,
  rowOfPart,
  type Test,
} from "./decision_automaton.ts";
export { nilMeaning, type ScalarCategory, type UnionPlan, unionPlan } from "./union_plan.ts";
