import { CellError } from "../../base/mod.ts";
import { decide } from "./build_decision.ts";
import type { Decision } from "./decision_automaton.ts";
import type { Alternative } from "./other_member_properties.ts";
import {
  admits,
  type Definitions,
  resolve,
  type ResolvedType,
  type Type,
  type TypeOf,
  unionMembers,
  unionSize,
} from "../types/mod.ts";

/** The value of a discriminating property. */
export type LiteralValue = string | number | boolean;

/**
 * The plan for finding a value's union member, in JavaScript and on the wire. Members are distinguished by the category
 * of the first byte, literals within a category by value, objects by a discriminating property, and the rest by a
 * `Decision`.
 */
export interface UnionPlan {
  admitsNull: boolean;
  admitsUndefined: boolean;
  /** The booleans that are members. */
  booleans: boolean[];
  /**
   * The number literals. In each category, the general member (here `number`) matches every value that is not one of
   * the literals.
   */
  numbers: number[];
  number?: TypeOf<"number" | "integer">;
  /** The bigint literals, in decimal. */
  bigints: string[];
  bigint?: TypeOf<"bigint">;
  strings: string[];
  string?: TypeOf<"string">;
  bytes?: TypeOf<"bytes">;
  date?: TypeOf<"date">;
  /** The one member that is an array on the wire. */
  list?: TypeOf<"array" | "set" | "tuple">;
  /** The one member that is a map on the wire, unless `objects` is set. */
  map?: TypeOf<"map" | "object">;
  objects?: DiscriminatedObjects;
  /** Several members that are arrays on the wire; `list` is not set then. */
  lists?: Decision;
  /** Several members that are maps on the wire and have no common tag; neither `map` nor `objects` is set then. */
  maps?: Decision;
  /**
   * Members of one category with different constraints or formats, in the order in which they are tried. The category's
   * own field then holds a type that covers them all.
   */
  scalars: { [Category in ScalarCategory]?: TypeOf<ScalarKind>[] };
}

/** The scalar categories that can have several non-literal members. */
export type ScalarCategory = "number" | "bigint" | "string" | "bytes";
type ScalarKind = "number" | "integer" | "bigint" | "string" | "bytes";

/** Object types that are told apart by one property. */
export interface DiscriminatedObjects {
  property: string;
  members: { values: LiteralValue[]; type: TypeOf<"object"> }[];
}

type ObjectType = TypeOf<"object">;

/** Caches the plan of each union. Schemas are immutable, and a plan is needed for every value. */
const plans = new WeakMap<Definitions, WeakMap<Type, { plan: UnionPlan; steps: number }>>();

/**
 * Returns the plan for a union. Throws INVALID_ARGUMENT if two members would decode one value differently; the message
 * has the value and a suggested fix. `charge` is called with the number of steps of work, and may abort by throwing.
 */
export function unionPlan(type: Type, definitions: Definitions, charge: (steps: number) => void = () => {}): UnionPlan {
  const resolved = resolve(type, definitions);
  if (resolved.kind !== "union") return planOf([resolved], definitions, charge);
  let known = plans.get(definitions);
  if (known === undefined) plans.set(definitions, known = new WeakMap());
  let made = known.get(resolved);
  if (made === undefined) {
    let steps = 0;
    const count = (further: number): void => {
      steps += further;
      charge(further);
    };
    const plan = planOf(unionMembers(resolved, definitions), definitions, count);
    known.set(resolved, made = { plan, steps });
  } else charge(made.steps);
  return made.plan;
}

function planOf(
  members: readonly ResolvedType[],
  definitions: Definitions,
  charge: (steps: number) => void,
): UnionPlan {
  const plan: UnionPlan = {
    admitsNull: false,
    admitsUndefined: false,
    booleans: [],
    numbers: [],
    bigints: [],
    strings: [],
    scalars: {},
  };
  const lists: Alternative[] = [];
  const maps: Alternative[] = [];
  for (const member of members) addMember(plan, lists, maps, member);
  if (lists.length > 1) plan.lists = decide(lists, definitions, charge);
  else if (lists.length === 1) plan.list = lists[0] as TypeOf<"array" | "set" | "tuple">;
  if (maps.length > 1) {
    const objects = maps.filter((member) => member.kind === "object");
    const tagged = objects.length === maps.length ? discriminate(objects, definitions, charge) : undefined;
    if (tagged !== undefined) plan.objects = tagged;
    else plan.maps = decide(maps, definitions, charge);
  } else if (maps.length === 1) plan.map = maps[0] as TypeOf<"map" | "object">;
  return plan;
}

function addMember(plan: UnionPlan, lists: Alternative[], maps: Alternative[], member: ResolvedType): void {
  switch (member.kind) {
    case "null":
      plan.admitsNull = true;
      return;
    case "undefined":
      plan.admitsUndefined = true;
      return;
    case "boolean":
      plan.booleans = [false, true];
      return;
    case "literal":
      if (typeof member.value === "boolean") plan.booleans.push(member.value);
      else if (typeof member.value === "number") plan.numbers.push(member.value);
      else plan.strings.push(member.value);
      return;
    case "bigintLiteral":
      plan.bigints.push(member.value);
      return;
    case "number":
    case "integer":
      plan.number = covering(plan, "number", plan.number, member);
      return;
    case "bigint":
      plan.bigint = covering(plan, "bigint", plan.bigint, member);
      return;
    case "string":
      plan.string = covering(plan, "string", plan.string, member);
      return;
    case "bytes":
      plan.bytes = covering(plan, "bytes", plan.bytes, member);
      return;
    case "date":
      plan.date = member;
      return;
    case "array":
    case "set":
    case "tuple":
      lists.push(member);
      return;
    case "map":
    case "object":
      maps.push(member);
      return;
    case "unknown":
      throw new CellError("INVALID_ARGUMENT", "unknown takes in every other member of a union; write unknown alone");
    case "union":
      throw new CellError("INTERNAL", "unionMembers left a union inside a union");
  }
}

/**
 * Returns a type that covers a scalar category's members: the member itself if it is the only one, otherwise a type
 * without constraints.
 */
function covering<Category extends ScalarCategory, Member extends TypeOf<ScalarKind>>(
  plan: UnionPlan,
  category: Category,
  before: Member | undefined,
  member: Member,
): Member {
  if (before === undefined) return member;
  const members = [...plan.scalars[category] ?? [before], member];
  plan.scalars[category] = members.sort((one, other) => roughness(one) - roughness(other));
  return { kind: category } as Member;
}

/**
 * Ranks a number type by how lossy it is, so that more exact types are tried first. Integers have no -0, and single
 * precision rounds.
 */
function roughness(type: TypeOf<ScalarKind>): number {
  return type.kind === "integer" ? 1 : type.kind === "number" && type.format === "f32" ? 2 : 0;
}

/**
 * The first property, in the first member's order, that every member requires and that has different literals in each;
 * undefined if there is none.
 */
function discriminate(
  objects: ObjectType[],
  definitions: Definitions,
  charge: (steps: number) => void,
): DiscriminatedObjects | undefined {
  for (const property of Object.keys(objects[0]!.properties)) {
    const members: DiscriminatedObjects["members"] = [];
    const taken = new Set<LiteralValue>();
    for (const type of objects) {
      const values = literalsOf(type, property, definitions, charge);
      if (values === undefined || values.some((value) => taken.has(value))) break;
      for (const value of values) taken.add(value);
      members.push({ values, type });
    }
    if (members.length === objects.length) return { property, members };
  }
  return undefined;
}

function literalsOf(
  type: ObjectType,
  name: string,
  definitions: Definitions,
  charge: (steps: number) => void,
): LiteralValue[] | undefined {
  charge(1);
  if (!Object.hasOwn(type.properties, name)) return undefined;
  const property = type.properties[name]!;
  if (property.optional) return undefined;
  const values: LiteralValue[] = [];
  const resolved = resolve(property.type, definitions);
  charge(unionSize(resolved, definitions));
  for (const member of unionMembers(resolved, definitions)) {
    if (member.kind === "boolean") values.push(false, true);
    else if (member.kind === "literal") values.push(member.value);
    else return undefined;
  }
  return values;
}

/** Whether nil is a value of this type, and which JavaScript value it stands for. */
export function nilMeaning(type: Type, definitions: Definitions): "null" | "undefined" | "none" {
  if (admits(type, "null", definitions) || resolve(type, definitions).kind === "unknown") return "null";
  return admits(type, "undefined", definitions) ? "undefined" : "none";
}
