import { CellError, didYouMean } from "../../base/mod.ts";
import { type Definitions, type Param, typeText, unionMembers } from "../types/mod.ts";
import { optionExample, type OptionProblem } from "./handler_options.ts";
import { fieldAt, isKey } from "./handler_type_compatibility.ts";

/** Where the key of a call is: the position of an argument, and the fields that lead into it. */
export type KeyPath = readonly [argument: number, ...fields: string[]];

/** Resolves `shardBy`. It begins with the name of a parameter, or else names a field of the first one, as for events. */
export function keyPathOf(shardBy: string, parameterNames: readonly string[]): KeyPath {
  const [first, ...rest] = shardBy.split(".") as [string, ...string[]];
  return parameterNames.includes(first) ? [parameterNames.indexOf(first), ...rest] : [0, first, ...rest];
}

/**
 * The key of a call. The number 5, the bigint 5 and the text "5" are one key. Throws INVALID_ARGUMENT for any other type:
 * nothing has checked the arguments of a call within the process, and all without a key would share the key "undefined".
 */
export function callKey(path: KeyPath, args: readonly unknown[]): string {
  const key = path.reduce((value: unknown, step) => (value as Record<string, unknown> | undefined)?.[step], args);
  if (["string", "number", "bigint"].includes(typeof key)) return String(key);
  const message = `calling a method with shardBy: expected text, a number or a bigint as its key, found ${typeof key}`;
  throw new CellError("INVALID_ARGUMENT", message);
}

/** Why `shardBy` names no key among these parameters; undefined if it does. */
export function keyProblem(shardBy: string, params: readonly Param[], types: Definitions): OptionProblem | undefined {
  const refuse = (message: string): OptionProblem => ({
    option: "shardBy",
    message: `shardBy: ${message}`,
    example: optionExample("shardBy"),
  });
  const names = params.map(({ name }) => name);
  const [position, ...fields] = keyPathOf(shardBy, names);
  const param = params[position];
  const found = param &&
    (fields.length === 0 ? unionMembers(param.type, types) : fieldAt({ type: param.type, types }, fields.join(".")));
  if (param === undefined || found === undefined) {
    return refuse(`${shardBy} is neither a parameter nor a field of the first one.${didYouMean(shardBy, names)}`);
  }
  if (param.optional || param.rest || param.stream) return refuse(`each call needs exactly one ${param.name}`);
  if (found.every(isKey)) return undefined;
  const text = [...new Set(found.map((member) => typeText(member)))].join(" | ");
  return refuse(`expected text, a number or a bigint, and ${shardBy} is ${text}`);
}
