import { exampleArguments, fieldsParam, isList, isObjectLike } from "../../schema/json/mod.ts";
import { type Definitions, type Method, type Param, resolve, unionPlan } from "../../schema/mod.ts";

/** The ways in which a JSON body may hold a method's arguments. No JSON value has two meanings. */
export interface BodyForms {
  /** The method's only parameter, if the whole JSON body may be that parameter's value; otherwise undefined. */
  readonly only: Param | undefined;
  /** Whether an array holds the arguments by position. */
  readonly byPosition: boolean;
  /** Whether an object holds the arguments by name. */
  readonly byName: boolean;
}

const known = new WeakMap<Method, BodyForms>();

/**
 * Returns the body forms of a method. With one parameter the body is its value, and an array or object holds the
 * arguments only if the value cannot be one.
 */
export function bodyForms(method: Method, types: Definitions): BodyForms {
  return known.get(method) ?? known.set(method, formsOf(method, types)).get(method)!;
}

function formsOf({ params }: Method, types: Definitions): BodyForms {
  const only = params.length === 1 && !params[0]!.rest ? params[0]! : undefined;
  if (only === undefined) return { only, byPosition: true, byName: true };
  if (resolve(only.type, types).kind === "unknown") return { only, byPosition: false, byName: false };
  const { map, maps } = unionPlan(only.type, types);
  const takesPairs = [map, ...maps?.members ?? []].some((member) => member?.kind === "map");
  return { only, byPosition: !isList(only.type, types) && !takesPairs, byName: !isObjectLike(only.type, types) };
}

/** Whether a method takes a stream. */
export function takesStream({ params }: Method): boolean {
  return params.some(({ stream }) => stream);
}

/** A body that the method takes, or for a stream parameter one item; undefined if none is found. */
export function exampleBody(method: Method, types: Definitions): unknown {
  const items = method.params.find(({ stream }) => stream);
  const plain = items === undefined ? method : { ...method, params: [{ name: "item", type: items.type }] };
  try {
    const args = exampleArguments(plain, types);
    if (items !== undefined || fieldsParam(plain, types) !== -1) return args[0] ?? {};
    const { only, byName } = bodyForms(plain, types);
    if (only !== undefined && !byName) return args[0];
    return Object.fromEntries(args.map((value, index) => [plain.params[index]!.name, value]));
  } catch {
    return undefined;
  }
}
