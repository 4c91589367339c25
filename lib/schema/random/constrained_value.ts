import { GrowableBuffer, succeeds } from "../../base/mod.ts";
import { type Codec, compileCodec } from "../codec/mod.ts";
import { type Definitions, formatOf, type ResolvedType } from "../types/mod.ts";

/** How often a value is drawn again until it keeps the constraints that the drawing knows nothing of. */
const ATTEMPTS_MAX = 200;

/**
 * A value that also keeps the `checks` of a type. `draw` gives values of a type without them; it gets one whose own
 * constraints are as narrow as possible. Undefined if none was found.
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

/** Without `checks`, their bounds and patterns taken over where the type has none of its own. */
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
