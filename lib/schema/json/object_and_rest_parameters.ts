import type { Definitions, Method, Param, Type } from "../types/mod.ts";
import { isObjectLike } from "./assign_at_path.ts";

/**
 * Returns the index of a method's only non-stream parameter if that is an object, whose fields callers may then name
 * directly. Otherwise returns -1.
 */
export function fieldsParam(method: Method, definitions: Definitions): number {
  const indexes = method.params.flatMap((param, index) => (param.stream ? [] : [index]));
  const param = indexes.length === 1 ? method.params[indexes[0]!] : undefined;
  return param !== undefined && !param.rest && isObjectLike(param.type, definitions) ? indexes[0]! : -1;
}

/** A parameter's type as one value: the elements of a rest or a stream as an array. */
export function wholeType(param: Param): Type {
  return param.rest || param.stream ? { kind: "array", items: param.type } : param.type;
}
