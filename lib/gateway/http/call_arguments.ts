import { abridged, didYouMean, succeeds } from "../../base/mod.ts";
import {
  argumentsFromJson,
  fieldsParam,
  FROM_PROGRAM,
  fromJson,
  innerType,
  jsonOfText,
  namesWithin,
  parseLongJson,
  refuseMisspeltKeys,
  wholeType,
} from "../../schema/json/mod.ts";
import type { Definitions, Method, Type } from "../../schema/mod.ts";
import { bodyForms, quoted, refusal } from "../http_mapping/mod.ts";

/** The query parameters that are not arguments: the gateway's token, and the cache buster of browser libraries. */
const NO_ARGUMENTS: readonly string[] = ["access_token", "_"];

/**
 * Conversion options for query values. A query decodes `+` as a space, which must be undone in base64 and date offsets.
 */
const FROM_QUERY = { ...FROM_PROGRAM, blankIsPlus: true };

/** The arguments in a JSON body; see `bodyForms`. Throws INVALID_ARGUMENT. */
export function argumentsOfBody(text: string, method: Method, types: Definitions): unknown[] {
  const json = parseLongJson(text, "the body");
  const { only, byPosition, byName } = bodyForms(method, types);
  if (only === undefined) return argumentsFromJson(json ?? [], method, types, "the body", FROM_PROGRAM);
  const read = (value: unknown): unknown[] =>
    value === undefined ? [] : argumentsFromJson(value, method, types, "the body", FROM_PROGRAM);
  if (Array.isArray(json)) return byPosition ? json.map((value, at) => at === 0 ? read(value)[0] : value) : read(json);
  if (!byName || typeof json !== "object" || json === null) return read(json);
  refuseMisspeltKeys(json, [only.name], "the body");
  return read(Object.hasOwn(json, only.name) ? Reflect.get(json, only.name) : undefined);
}

/** Parses a query into its names and values, omitting `NO_ARGUMENTS`. */
export function valuesOfQuery(query: string): Map<string, string[]> {
  if (!succeeds(() => decodeURIComponent(query.replace(/%(?![0-9a-f]{2})/gi, "%25")))) {
    throw refusal("INVALID_ARGUMENT", "the query: expected UTF-8, found %XX of another encoding");
  }
  const params = new URLSearchParams(query);
  const names = [...new Set(params.keys())].filter((name) => !NO_ARGUMENTS.includes(name));
  return new Map(names.map((name) => [name, params.getAll(name)]));
}

/**
 * The arguments in a query. Names are the fields of the only parameter if that is an object, else the parameters. Values
 * are read like `key=value` of `cell call`, and never name a file. A stream's place stays empty. Throws INVALID_ARGUMENT.
 */
export function argumentsOfQuery(query: string, method: Method, types: Definitions): unknown[] {
  const { params } = method;
  const fieldsAt = fieldsParam(method, types);
  const fieldsType = params[fieldsAt]?.type;
  const json: unknown[] = [];
  const fields: Record<string, unknown> = Object.create(null);
  for (const [name, texts] of valuesOfQuery(query)) {
    const fieldType = fieldsType && innerType(fieldsType, name, fields, types);
    const at = params.findIndex((param) => param.name === name && !param.stream);
    if (fieldType !== undefined) fields[name] = jsonOfTexts(name, texts, fieldType, types);
    else if (at !== -1) json[at] = jsonOfTexts(name, texts, wholeType(params[at]!), types);
    else throw unknownName(name, method, fieldsType && namesWithin(fieldsType, types));
  }
  // Pass a required object even if it is empty, so that the codec's error names the missing fields.
  if (fieldsType !== undefined && (Object.keys(fields).length > 0 || !params[fieldsAt]!.optional)) {
    json[fieldsAt] ??= fields;
  }
  return params.flatMap((param, at) => {
    if (json[at] === undefined) return param.rest ? [] : [undefined];
    const value = fromJson(json[at], wholeType(param), types, `args[${at}]`, FROM_QUERY);
    return param.rest ? value : [value];
  });
}

/** Converts the values of one query parameter to JSON. A repeated parameter forms a list. */
function jsonOfTexts(name: string, texts: readonly string[], type: Type, types: Definitions): unknown {
  const values = texts.map((text) => jsonOfText(text, type, types));
  if (values.length === 1) return values[0];
  if (values.every(Array.isArray)) return values.flat();
  throw refusal("INVALID_ARGUMENT", `the query: ${quoted(name)} is given twice`);
}

function unknownName(name: string, { params }: Method, fields: readonly string[] | undefined): Error {
  const names = fields ?? params.filter(({ stream }) => !stream).map((param) => param.name);
  const hint = didYouMean(name, names) || ` It takes ${abridged(names, 10).join(", ") || "no arguments"}.`;
  return refusal("INVALID_ARGUMENT", `the query: the method has no ${quoted(name)}.${hint}`);
}
