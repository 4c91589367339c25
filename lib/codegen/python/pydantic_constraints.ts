import type { ResolvedType, TypeOf } from "../../schema/mod.ts";
import { pydanticPattern } from "./pydantic_pattern.ts";

type Bound = number | string | bigint | undefined;

/** Returns the `Annotated` metadata that enforces a type's constraints, except `@format`. */
export function constraintsOf(type: ResolvedType | undefined): string[] {
  switch (type?.kind) {
    case "number":
    case "integer":
    case "bigint":
      return numberConstraints(type);
    case "string":
      return textConstraints(type);
    case "bytes":
      return lengths([type.minLength, type.checks?.minLength], [type.maxLength, type.checks?.maxLength]);
    case "array":
    case "set":
    case "map":
      return [
        ...lengths([type.minItems, type.checks?.minItems], [type.maxItems, type.checks?.maxItems]),
        ...type.kind === "array" && type.checks?.uniqueItems ? ["_unique()"] : [],
      ];
    case "object":
      return lengths([type.checks?.minProperties], [type.checks?.maxProperties]);
    default:
      return [];
  }
}

/** Wraps a type in `Annotated` if there is any metadata. */
export function annotated(type: string, ...metadata: string[]): string {
  return metadata.length === 0 ? type : `Annotated[${type}, ${metadata.join(", ")}]`;
}

function numberConstraints(type: TypeOf<"number" | "integer" | "bigint">): string[] {
  const { checks } = type;
  const [least, most] = type.kind === "number" ? [] : rangeOf(type.format);
  return [
    ...field({
      ge: tightest("least", [least, type.minimum, checks?.minimum]),
      le: tightest("most", [most, type.maximum, checks?.maximum]),
      gt: checks?.exclusiveMinimum,
      lt: checks?.exclusiveMaximum,
    }),
    ...checks?.multipleOf === undefined ? [] : [`_multiple_of(${checks.multipleOf})`],
  ];
}

/** Returns the range of an integer format. A bigint without a format may be signed or unsigned. */
function rangeOf(format: string | undefined): [bigint, bigint] {
  const count = 2n ** BigInt(format?.slice(1) ?? 64);
  return [format?.startsWith("u") ? 0n : -count / 2n, (format?.startsWith("i") ? count / 2n : count) - 1n];
}

function textConstraints({ pattern, minLength, maxLength, checks }: TypeOf<"string">): string[] {
  const [first, ...further] = [...pattern === undefined ? [] : [pattern], ...checks?.patterns ?? []]
    .map((one) => `pydantic.Field(pattern=${pydanticPattern(one)})`);
  const least = tightest("least", [minLength, checks?.minLength]);
  const most = tightest("most", [maxLength, checks?.maxLength]);
  return [
    ...first === undefined ? [] : [first],
    ...further.map((one) => `_also(${annotated("pydantic.StrictStr", one)})`),
    ...(least ?? most) === undefined ? [] : [`_length(${least ?? 0}${most === undefined ? "" : `, ${most}`})`],
  ];
}

function lengths(least: Bound[], most: Bound[]): string[] {
  return field({ min_length: tightest("least", least), max_length: tightest("most", most) });
}

/** The tightest of some lower or upper bounds. */
function tightest(side: "least" | "most", bounds: Bound[]): number | bigint | undefined {
  const given = bounds.filter((bound) => bound !== undefined)
    .map((bound) => typeof bound === "string" ? BigInt(bound) : bound)
    .sort((one, other) => one < other ? -1 : 1);
  return given.at(side === "least" ? -1 : 0);
}

function field(settings: Record<string, Bound>): string[] {
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  return given.length === 0 ? [] : [`pydantic.Field(${given.map(([name, value]) => `${name}=${value}`).join(", ")})`];
}
