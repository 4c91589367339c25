import { GrowableBuffer, succeeds } from "../../base/mod.ts";
import { type Codec, compileCodec } from "../codec/mod.ts";
import { type Definitions, formatOf, type ResolvedType } from "../types/mod.ts";

/** The maximum number of random draws until a value satisfies the type's `checks`. */
const ATTEMPTS_MAX = 200;

/**
 * Draws a value that also satisfies a type's `checks`, or returns undefined if none was found. `draw` ignores `checks`,
 * so it gets a type whose ordinary constraints are as narrow as possible.
 */
export function drawChecked(
  type: ResolvedType,
  definitions: Definitions,
  draw: (type: ResolvedType) => unknown,
  pick: <T>(items: readonly T[]) => T,
): unknown {
  const codec = compileCodec(type, definitions, "");
  const format = type.kind === "string" ? formatOf(type.checks?.format) : undefined;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const drawn = format === undefined ? nearMultiple(type, draw(narrowest(type))) : pick(format.samples);
    if (isValue(codec, drawn)) return drawn;
  }
  return undefined;
}

function isValue(codec: Codec, value: unknown): boolean {
  return succeeds(() => codec.encode(value, new GrowableBuffer()));
}

/**
 * Returns the type with the bounds and pattern of its `checks` moved into its ordinary constraints, where those are
 * unset.
 */
function narrowest(type: ResolvedType): ResolvedType {
  const { checks = {}, ...own } = type as ResolvedType & { checks?: { patterns?: string[] } };
  const { patterns: [pattern] = [], ...bounds } = checks;
  return { ...bounds, ...(pattern === undefined ? {} : { pattern }), ...own } as ResolvedType;
}

function nearMultiple(type: ResolvedType, value: unknown): unknown {
  if (typeof value === "number" && (type.kind === "number" || type.kind === "integer")) {
    const { multipleOf } = type.checks ?? {};
    return multipleOf === undefined ? value : Math.round(value / multipleOf) * multipleOf;
  }
  if (typeof value !== "bigint" || type.kind !== "bigint" || type.checks?.multipleOf === undefined) return value;
  return value - value % BigInt(type.checks.multipleOf);
}
