/**
 * Converts typed values to and from JSON, and parses the command line's `key=value` arguments.
 *
 * JSON has fewer kinds of values than a schema, so the schema decides which kind is meant at each position:
 *
 * | schema | written as JSON | also read |
 * |---|---|---|
 * | number | number; "NaN", "Infinity", "-Infinity" as strings | |
 * | bigint | string of decimal digits, so that no reader rounds it | any JSON integer, exactly |
 * | Date | string, ISO 8601 in UTC | any ISO 8601 date, or time with a zone, also with a blank for T; epoch milliseconds |
 * | Uint8Array | string, base64 | base64url |
 * | Set, tuple, array | array | |
 * | Map with string keys, object, Record | object | array of [key, value] |
 * | Map with other keys | array of [key, value] | object with the keys as text |
 * | undefined | an absent property; null elsewhere | null |
 *
 * Turned down: guessing from the text (a string that looks like a date would mean different things to different
 * services), and tags such as `{"$date": ...}`, which are tedious to type and read.
 *
 * Reading only converts values. The codec sees every value anyway, so it does the validation, and all errors are worded
 * in one place. This module refuses only values that it cannot convert, with a path in the same form (`args[0].at:
 * expected ..., found ...`).
 *
 * **Invariants.** `__proto__` is an ordinary key, and never sets a prototype. Writing a value and reading it back gives
 * an equal value, with three exceptions:
 * - In `unknown`, a value written as text is read back as text.
 * - The same happens in a union of `string` and a kind that is written as text.
 * - In a union of lists and a Map with non-string keys, an array that fits a list is read as that list.
 */
export { readArguments } from "./command_arguments.ts";
export { exampleArguments, exampleWords } from "./example_arguments.ts";
export { fromJson } from "./from_json.ts";
export { assignableNames, readNames } from "./argument_name_completion.ts";
export { argumentsFromJson, FROM_PROGRAM } from "./json_arguments.ts";
export { fieldsParam, wholeType } from "./object_and_rest_parameters.ts";
export { innerType, isList, isObjectLike, namesWithin } from "./assign_at_path.ts";
export { jsonOfText } from "./unquoted_text.ts";
export { refuseMisspeltKeys } from "./misspelt_key.ts";
export { NestingGauge, parseLongJson } from "./long/mod.ts";
export { parseJson } from "./parse_json.ts";
export { toJson } from "./to_json.ts";
