import { orElse } from "../../base/mod.ts";
import { type Definitions, resolve, type Type } from "../types/mod.ts";
import { unionPlan } from "../unions/mod.ts";
import { typeOfAny } from "./match_union_members.ts";
import { parseJson } from "./parse_json.ts";

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
/** How an object or a list begins in JSON, and text such as `[draft]` or `{name}` does not. */
const JSON_START = /^\s*(?:\{\s*(?:["']|$)|\[\s*(?:["'{[]|-?[\d.]+\s*(?:,|$)))/;
/** An error's words for a text that is not JSON. */
const MALFORMED = "a malformed argument";

/**
 * Converts unquoted text to the JSON value that `type` expects. It stays text wherever a string fits. Otherwise the
 * type decides: a number, true, false, null, JSON in brackets, or a single element of a list. Text that fits nothing is
 * left for the codec to refuse. Throws INVALID_ARGUMENT for malformed JSON.
 */
export function jsonOfText(text: string, type: Type, definitions: Definitions): unknown {
  const resolved = resolve(type, definitions);
  if (resolved.kind === "unknown") return text;
  const plan = unionPlan(resolved, definitions);
  if (plan.string !== undefined || plan.strings.includes(text)) return text;
  if ((plan.admitsNull || plan.admitsUndefined) && text === "null") return null;
  if ((text === "true" || text === "false") && plan.booleans.includes(text === "true")) return text === "true";
  if ((plan.number !== undefined || plan.numbers.length > 0) && JSON_NUMBER.test(text)) {
    return parseJson(text, MALFORMED);
  }
  if (takesObjects(plan) && text.trimStart().startsWith("{")) return parseJson(text, MALFORMED);
  const parsed = text.startsWith("[") ? parsedOr(text) : text;
  if (parsed !== text) return parsed;
  const lists = plan.lists?.members ?? [plan.list].filter((list) => list !== undefined);
  if (lists.length === 0 || acceptsText(plan)) return text;
  const element = typeOfAny(lists.map((list) => elementType(list as List)), definitions);
  // In a list of strings, "[draft]" is one item.
  const takesText = element !== undefined && unionPlan(resolve(element, definitions), definitions).string !== undefined;
  if (text.startsWith("[") && (!takesText || /^\[\s*["']/.test(text))) return parseJson(text, MALFORMED);
  return [jsonOfText(text, element ?? { kind: "unknown" }, definitions)];
}

function takesObjects({ map, maps, objects }: ReturnType<typeof unionPlan>): boolean {
  return map !== undefined || maps !== undefined || objects !== undefined;
}

type List = NonNullable<ReturnType<typeof unionPlan>["list"]>;

/**
 * Whether a union has a date, bytes or bigint member, to which text can be converted. So `tags=2026-01-01` for `Date |
 * Date[]` is one date, not a list.
 */
function acceptsText(plan: ReturnType<typeof unionPlan>): boolean {
  return plan.date !== undefined || plan.bytes !== undefined || plan.bigint !== undefined || plan.bigints.length > 0;
}

function elementType(list: List): Type {
  if (list.kind !== "tuple") return list.items;
  return list.items[0]?.type ?? list.rest ?? { kind: "unknown" };
}

function parsedOr(text: string): unknown {
  return orElse(() => parseJson(text, ""), text);
}

/**
 * Converts a positional command-line argument to JSON. It is parsed as JSON if the result fits `type`, and stays text
 * if only a string fits. So `3` is a number for a number parameter, and text for a string parameter.
 */
export function jsonOfWord(word: string, type: Type, definitions: Definitions): unknown {
  const resolved = resolve(type, definitions);
  // Where text fits too, JSON with a missing bracket would otherwise arrive as a string.
  const parsed = JSON_START.test(word) && takesParts(resolved, definitions)
    ? parseJson(word, MALFORMED)
    : parsedOr(word);
  if (parsed === word || typeof parsed === "string" || resolved.kind === "unknown") {
    return parsed === word ? jsonOfText(word, type, definitions) : parsed;
  }
  const plan = unionPlan(resolved, definitions);
  const wantsText = plan.string !== undefined || plan.strings.includes(word);
  return wantsText && !fits(parsed, plan) ? word : parsed;
}

function takesParts(type: Type, definitions: Definitions): boolean {
  if (type.kind === "unknown") return true;
  const plan = unionPlan(type, definitions);
  return fits({}, plan) || fits([], plan);
}

function fits(json: unknown, plan: ReturnType<typeof unionPlan>): boolean {
  if (json === null) return plan.admitsNull || plan.admitsUndefined;
  if (typeof json === "boolean") return plan.booleans.length > 0;
  if (Array.isArray(json)) return plan.list !== undefined || plan.lists !== undefined || plan.map?.kind === "map";
  if (typeof json === "object") return takesObjects(plan);
  return plan.number !== undefined || plan.numbers.length > 0 || plan.bigint !== undefined || plan.bigints.length > 0;
}
