import { finishSchema } from "./fingerprint.ts";
import { type Definitions, type Method, partsOf, resolve, type Schema, type Type } from "../types/mod.ts";
import { unionPlan } from "../unions/mod.ts";

/** The schema features that this reader supports beyond the first version: unions without a common tag. */
export const READER_FORMS: readonly string[] = ["untagged"];

const UNKNOWN: Type = { kind: "unknown" };

/**
 * Rewrites a schema for older versions of Cell, which reject a whole document that has a union without a common tag. A
 * method with such a union gets `unknown` types. Its fingerprint then differs, so the server refuses calls to it, but
 * the old client can call all other methods. Returns the same schema if there is no such union.
 */
export function schemaForEarlier(schema: Schema): Schema {
  const methods: { [name: string]: Omit<Method, "gene"> } = {};
  const kept = new Set<string>();
  let isSame = true;
  for (const [name, { gene: _, ...method }] of Object.entries(schema.methods)) {
    const types = [...method.params.map((param) => param.type), method.result];
    const isUnreadable = types.some((type) => reachesUntagged(type, schema.types));
    methods[name] = isUnreadable ? hidden(method) : method;
    if (isUnreadable) isSame = false;
    else for (const type of types) addNames(type, schema.types, kept);
  }
  if (isSame) return schema;
  const { doc } = schema;
  const types = Object.fromEntries(Object.entries(schema.types).filter(([name]) => kept.has(name)));
  return finishSchema({ name: schema.name, ...(doc === undefined ? {} : { doc }), methods, types });
}

function hidden(method: Omit<Method, "gene">): Omit<Method, "gene"> {
  const note = "Its types can only be read by a later version.";
  return {
    ...method,
    doc: method.doc === undefined ? note : `${method.doc}\n\n${note}`,
    params: method.params.map((param) => ({ ...param, type: UNKNOWN })),
    result: UNKNOWN,
  };
}

/** Adds the names of all types that a type consists of. */
function addNames(type: Type, definitions: Definitions, names: Set<string>): void {
  if (type.kind !== "ref") {
    for (const part of partsOf(type)) addNames(part, definitions, names);
  } else if (!names.has(type.name)) {
    names.add(type.name);
    addNames(definitions[type.name]!.type, definitions, names);
  }
}

/** Whether a type contains a union that has no common tag. */
function reachesUntagged(root: Type, definitions: Definitions): boolean {
  const seen = new Set<Type>([resolve(root, definitions)]);
  for (const type of seen) {
    if (type.kind === "union" && isUntagged(type, definitions)) return true;
    for (const part of partsOf(type)) seen.add(resolve(part, definitions));
  }
  return false;
}

function isUntagged(union: Type, definitions: Definitions): boolean {
  const plan = unionPlan(union, definitions);
  const hasNumber = plan.number !== undefined || plan.numbers.length > 0;
  const hasBigint = plan.bigint !== undefined || plan.bigints.length > 0;
  return plan.lists !== undefined || plan.maps !== undefined || Object.keys(plan.scalars).length > 0 ||
    (hasNumber && hasBigint);
}
