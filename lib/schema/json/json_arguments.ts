import { CellError } from "../../base/mod.ts";
import type { Definitions, Method } from "../types/mod.ts";
import { fromJson, type FromJsonOptions } from "./from_json.ts";
import { isView, listView } from "./long/mod.ts";
import { refuseMisspeltKeys, undeclaredProperty } from "./misspelt_key.ts";
import { isAbsent } from "./read_scalars.ts";

/** The options for JSON from a visitor, whose program may have another version: undeclared properties are dropped. */
export const FROM_PROGRAM: FromJsonOptions = { undeclared: "skip" };

/**
 * The arguments that one JSON value gives for a method without a stream parameter: the value itself if the method has one
 * parameter, else an array by position or an object by name. Throws INVALID_ARGUMENT that begins with `what` where it is
 * neither.
 */
export function argumentsFromJson(
  json: unknown,
  { params }: Method,
  definitions: Definitions,
  what: string,
  options: FromJsonOptions = {},
): unknown[] {
  const [only] = params;
  if (params.length === 1 && only !== undefined && !only.rest) {
    return [fromJson(json, only.type, definitions, "args[0]", options)];
  }
  const isByName = typeof json === "object" && json !== null && !Array.isArray(json);
  if (!isByName && !Array.isArray(json)) {
    throw new CellError("INVALID_ARGUMENT", `${what}: expected an array of arguments, or an object by their names`);
  }
  if (isByName) checkNames(json, params.map(({ name }) => name), what, options);
  const args = isByName ? byName(json as Record<string, unknown>, params) : json as unknown[];
  return args.map((value, index) => {
    // A rest parameter takes everything from its place on.
    const param = params[index] ?? params.findLast((candidate) => candidate.rest);
    if (param === undefined || value === undefined) return value;
    if (param.optional && !isByName && isAbsent(value, param.type, definitions)) return undefined;
    return fromJson(value, param.type, definitions, `args[${index}]`, options);
  });
}

function checkNames(json: object, names: readonly string[], what: string, { undeclared }: FromJsonOptions): void {
  if (undeclared === "skip") return refuseMisspeltKeys(json, names, what);
  const unknown = Object.keys(json).find((key) => !names.includes(key));
  if (unknown !== undefined) throw undeclaredProperty(what, unknown, names);
}

function byName(json: Record<string, unknown>, params: Method["params"]): unknown[] {
  const args = params.map(({ name }) => Object.hasOwn(json, name) ? json[name] : undefined);
  if (!params.at(-1)?.rest) return args;
  const last = args.pop();
  const rest = Array.isArray(last) ? last : last === undefined ? [] : [last];
  if (!isView(rest)) return [...args, ...rest];
  return listView(args.length + rest.length, (at) => at < args.length ? args[at] : rest[at - args.length]);
}
