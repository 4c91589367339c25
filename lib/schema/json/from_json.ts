import { CellError } from "../../base/mod.ts";
import { type Alternative, type Decision, unionPlan } from "../unions/mod.ts";
import { type Definitions, resolve, type ResolvedType, type Type, type TypeOf } from "../types/mod.ts";
import { alternativesFor } from "./match_union_members.ts";
import { isDate, isDecimal, isNumberWord, withPlusOffset } from "./scalar_formats.ts";
import { byForm, isPairs, mapsBesideLists } from "./map_forms.ts";
import { isAbsent, readBigint, readBytes, readDate, readNumber } from "./read_scalars.ts";
import { isPlainJson, takes } from "./cached_type_checks.ts";
import { convertedObject, DEPTH_MAX, isView, mapView, setView } from "./long/mod.ts";
import { refuseMisspeltKeys, undeclaredProperty } from "./misspelt_key.ts";
import { jsonOfText } from "./unquoted_text.ts";

/** A marker that replaces the value of an undeclared property, which is then dropped. */
const SKIPPED = Symbol("skipped");

/** How strictly JSON is read. */
export interface FromJsonOptions {
  /**
   * How to treat properties that the type does not declare. On a command line they are mistakes; from a visitor they
   * may belong to another version. A misspelling of an absent property is always refused (`refuseMisspeltKeys`).
   * @default "refuse"
   */
  undeclared?: "refuse" | "skip";
  /** Whether a blank in base64 or before a date's offset stands for `+`, as in the query of a URL. @default false */
  blankIsPlus?: boolean;
}

/** Converts JSON to a value of `type`. Values that do not fit are passed through, for the codec to refuse. */
export function fromJson(
  json: unknown,
  type: Type,
  definitions: Definitions,
  path: string,
  options: FromJsonOptions = {},
): unknown {
  return new JsonReader(definitions, options.undeclared ?? "refuse", options.blankIsPlus ?? false).read(
    json,
    type,
    path,
    0,
  );
}

/** The result of reading JSON as one type. */
type Attempt = { value: unknown } | { problem: CellError };

class JsonReader {
  /**
   * The memoized results for objects that several members might accept, so that enclosing unions do not try them again.
   */
  readonly #tried = new WeakMap<object, Map<Decision | ResolvedType, Attempt>>();

  constructor(
    private readonly definitions: Definitions,
    private readonly undeclared: "refuse" | "skip",
    private readonly blankIsPlus: boolean,
  ) {}

  read(json: unknown, written: Type, path: string, depth: number): unknown {
    if (depth > DEPTH_MAX) {
      throw new CellError("INVALID_ARGUMENT", `${path}: values are nested deeper than ${DEPTH_MAX}`);
    }
    const type = resolve(written, this.definitions);
    switch (type.kind) {
      case "undefined":
        return json === null ? undefined : json;
      case "number":
      case "integer":
        return readNumber(json, path);
      case "bigint":
      case "bigintLiteral":
        return readBigint(json, path);
      case "date":
        return readDate(this.blankIsPlus && typeof json === "string" ? withPlusOffset(json) : json, path);
      case "bytes":
        return readBytes(this.blankIsPlus && typeof json === "string" ? json.replaceAll(" ", "+") : json, path);
      case "array":
      case "set":
      case "tuple":
        return this.#readList(json, type, path, depth);
      case "map":
        return this.#readMap(json, type, path, depth);
      case "object":
        return this.#readObject(json, type, path, depth);
      case "union":
        return this.#readUnion(json, type, path, depth);
      default:
        return json;
    }
  }

  #readList(json: unknown, type: TypeOf<"array" | "set" | "tuple">, path: string, depth: number): unknown {
    if (!Array.isArray(json)) return json;
    const items = json.map((item, index) => {
      const element = type.kind === "tuple" ? type.items[index] : undefined;
      if (element?.optional && isAbsent(item, element.type, this.definitions)) return undefined;
      const itemType = type.kind === "tuple" ? (element?.type ?? type.rest) : type.items;
      return itemType === undefined ? item : this.read(item, itemType, `${path}[${index}]`, depth + 1);
    });
    return type.kind !== "set" ? items : isView(items) ? setView(items) : new Set(items);
  }

  #readMap(json: unknown, type: TypeOf<"map">, path: string, depth: number): unknown {
    if (!isObject(json) && !isPairs(json)) return json;
    const hasTextKeys = isObject(json);
    const readEntry = (written: unknown, jsonValue: unknown): [unknown, unknown] => {
      const jsonKey = hasTextKeys ? jsonOfText(written as string, type.key, this.definitions) : written;
      const place = `${path}[${JSON.stringify(isView(jsonKey) ? "..." : String(jsonKey))}]`;
      return [
        this.read(jsonKey, type.key, `${path} key`, depth + 1),
        this.read(jsonValue, type.value, place, depth + 1),
      ];
    };
    if (isView(json)) return mapView(json, readEntry);
    const map = new Map<unknown, unknown>();
    for (const [jsonKey, jsonValue] of isObject(json) ? Object.entries(json) : json) {
      const [key, value] = readEntry(jsonKey, jsonValue);
      if (map.has(key)) throw new CellError("INVALID_ARGUMENT", `${path}: the key ${String(jsonKey)} is given twice`);
      map.set(key, value);
    }
    return map;
  }

  #readObject(json: unknown, type: TypeOf<"object">, path: string, depth: number): unknown {
    if (!isObject(json)) return json;
    let hasSkipped = false;
    const readProperty = (value: unknown, name: string, skipped?: symbol): unknown => {
      const property = Object.hasOwn(type.properties, name) ? type.properties[name] : undefined;
      const valueType = property?.type ?? type.index;
      if (valueType !== undefined) return this.read(value, valueType, `${path}.${name}`, depth + 1);
      if (this.undeclared === "refuse") throw undeclaredProperty(path, name, Object.keys(type.properties));
      hasSkipped = true;
      return skipped;
    };
    const isLong = isView(json);
    const object: Record<string, unknown> = isLong ? convertedObject(json, readProperty) : Object.create(null);
    for (const name of isLong ? [] : Object.keys(json)) {
      const value = readProperty(json[name], name, SKIPPED);
      if (value !== SKIPPED) object[name] = value;
    }
    if (hasSkipped) refuseMisspeltKeys(json, Object.keys(type.properties), path);
    return object;
  }

  #readUnion(json: unknown, type: TypeOf<"union">, path: string, depth: number): unknown {
    const maps = mapsBesideLists(json, type, this.definitions);
    if (maps.length === 0) return this.#readMember(json, type, path, depth);
    return this.#once(json as object, type, () => {
      const list = attempt(() => this.#readMember(json, type, path, depth));
      for (const result of [list, ...maps.map((map) => attempt(() => this.read(json, map, path, depth + 1)))]) {
        if ("value" in result && takes(type, result.value as object, this.definitions)) return result;
      }
      return list;
    });
  }

  #readMember(json: unknown, type: TypeOf<"union">, path: string, depth: number): unknown {
    const decision = decisionFor(json, type, this.definitions);
    if (decision !== undefined) return this.#readFirst(json as object, decision, path, depth);
    const member = memberFor(json, type, this.definitions);
    if (member !== undefined) return this.read(json, member, path, depth + 1);
    const plan = unionPlan(type, this.definitions);
    return json === null && plan.admitsUndefined && !plan.admitsNull ? undefined : json;
  }

  /**
   * Converts JSON to the union member that its contents select. If several members remain, the first that accepts it
   * wins.
   */
  #readFirst(json: object, decision: Decision, path: string, depth: number): unknown {
    const members = byForm(alternativesFor(json, decision), json, this.definitions);
    if (members.length === 1) return this.#readWhole(json, decision, members[0]!, path, depth);
    return this.#once(json, decision, () => this.#tryEach(json, decision, members, path, depth));
  }

  /**
   * Runs the conversion `make` once for each `json` and `by`, and caches the outcome. Returns its value, or throws its
   * error.
   */
  #once(json: object, by: Decision | ResolvedType, make: () => Attempt): unknown {
    const result = this.#tried.getOrInsertComputed(json, () => new Map()).getOrInsertComputed(by, make);
    if ("problem" in result) throw result.problem;
    return result.value;
  }

  /** Converts JSON to one union member. Throws if that would drop a property that only other members declare. */
  #readWhole(json: object, decision: Decision, member: Alternative, path: string, depth: number): unknown {
    const foreign = decision.foreignTo(member);
    const lost = foreign?.findIn(json);
    if (lost !== undefined) throw new CellError("INVALID_ARGUMENT", `${path}.${lost}: ${foreign!.problem}`);
    return this.read(json, member, path, depth + 1);
  }

  #tryEach(json: object, decision: Decision, members: readonly Alternative[], path: string, depth: number): Attempt {
    const isPlain = members.every((member) => isPlainJson(member, this.definitions));
    // Check for misspelt keys against all members first. Otherwise a member that does not declare the property would
    // accept the object and silently drop it.
    if (isObject(json) && members.every((member) => member.kind === "object" && member.index === undefined)) {
      const declared = members.flatMap((member) => member.kind === "object" ? Object.keys(member.properties) : []);
      refuseMisspeltKeys(json, declared, path);
    }
    let likeliest: Attempt | undefined;
    for (const member of members) {
      const result = attempt(() => this.#readWhole(json, decision, member, path, depth));
      // If the JSON needs no conversion for any member, leave the check to the codec.
      if ("value" in result && isPlain && this.undeclared === "skip") return { value: json };
      if ("value" in result && (isPlain || takes(member, result.value as object, this.definitions))) return result;
      likeliest ??= result;
    }
    // If no member fits, the codec refuses the value.
    return likeliest ?? { value: json };
  }
}

function attempt(read: () => unknown): Attempt {
  try {
    return { value: read() };
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    return { problem: error };
  }
}

/** Returns the decision table for a list or an object, if several members of the union could accept it. */
function decisionFor(json: unknown, union: TypeOf<"union">, definitions: Definitions): Decision | undefined {
  if (typeof json !== "object" || json === null || json instanceof Uint8Array) return undefined;
  const { list, lists, maps } = unionPlan(union, definitions);
  if (!Array.isArray(json)) return maps;
  if (list !== undefined || lists !== undefined) return lists;
  return isPairs(json) && maps?.members.some((member) => member.kind === "map") ? maps : undefined;
}

/** Returns the union member to convert `json` to. Undefined if the value needs no conversion, or fits no member. */
function memberFor(json: unknown, union: TypeOf<"union">, definitions: Definitions): Type | undefined {
  const plan = unionPlan(union, definitions);
  switch (typeof json) {
    case "string":
      if (plan.string !== undefined || plan.strings.includes(json)) return undefined;
      if (plan.date !== undefined && isDate(json)) return plan.date;
      if (isDecimal(json) && (plan.bigint !== undefined || plan.bigints.length > 0)) return { kind: "bigint" };
      if (plan.number !== undefined && isNumberWord(json)) return plan.number;
      return plan.bytes ?? plan.date;
    case "number":
    case "bigint": {
      const hasBigint = plan.bigint !== undefined || plan.bigints.length > 0;
      // Only integers that a number does not hold exactly are bigints in parsed JSON.
      if (typeof json === "bigint" && hasBigint) return { kind: "bigint" };
      if (plan.number !== undefined || plan.numbers.includes(Number(json))) return { kind: "number" };
      return hasBigint ? { kind: "bigint" } : plan.date;
    }
    case "object":
      if (json === null || json instanceof Uint8Array) return undefined;
      if (Array.isArray(json)) return plan.list ?? (isPairs(json) && plan.map?.kind === "map" ? plan.map : undefined);
      if (plan.objects === undefined) return plan.map;
      return discriminated(json as Record<string, unknown>, plan.objects);
    default:
      return undefined;
  }
}

function discriminated(
  json: Record<string, unknown>,
  { property, members }: NonNullable<ReturnType<typeof unionPlan>["objects"]>,
): Type | undefined {
  const value = Object.hasOwn(json, property) ? json[property] : undefined;
  return members.find(({ values }) => values.some((literal) => literal === value))?.type;
}

function isObject(json: unknown): json is Record<string, unknown> {
  return typeof json === "object" && json !== null && !Array.isArray(json) && !(json instanceof Uint8Array);
}
