import type { Type } from "../../types/mod.ts";
import { BadConstraint, countOf, inOrder, numberOf, patternOf } from "./constraint_values.ts";
import type { ConstraintTag } from "./jsdoc.ts";

type Checks = { readonly [name: string]: string | number | true | undefined };

/**
 * Returns `type` with a constraint added to its `checks`, which are not part of its fingerprint. If it already has such
 * a bound, the stricter one is kept.
 */
export function withCheck(type: Type, tag: ConstraintTag, text: string): Type {
  const before = (type as { checks?: Checks }).checks ?? {};
  const value = type.kind === "bigint" ? wholeOf(tag, text) : valueOf(type, tag, text);
  // `uniqueItems` needs no check on a Set, whose elements are always unique.
  if (value === undefined || (tag === "uniqueItems" && type.kind === "set")) return type;
  if (tag === "pattern") {
    const { patterns = [] } = before as { patterns?: string[] };
    const checks = { ...before, patterns: [...new Set([...patterns, String(value)])] };
    return { ...type, checks } as Type;
  }
  const checks = { ...before, [tag]: combined(tag, before[tag], value) };
  return possible({ ...type, checks } as Type);
}

function valueOf(type: Type, tag: ConstraintTag, text: string): string | number | true | undefined {
  switch (tag) {
    case "pattern":
      return patternOf(text);
    case "format":
      return text;
    case "uniqueItems":
      return text === "false" ? undefined : true;
    case "minimum":
    case "maximum":
    case "exclusiveMinimum":
    case "exclusiveMaximum":
      return numberOf(tag, text, false);
    case "multipleOf": {
      const step = numberOf(tag, text, type.kind === "integer");
      if (step <= 0) throw new BadConstraint(`@multipleOf expects a number above 0, found "${text}"`);
      return step;
    }
    default:
      return countOf(tag, text);
  }
}

function wholeOf(tag: ConstraintTag, text: string): string {
  if (!/^-?\d+$/.test(text)) throw new BadConstraint(`@${tag} of a bigint expects a whole number, found "${text}"`);
  if (tag === "multipleOf" && BigInt(text) <= 0n) {
    throw new BadConstraint(`@multipleOf expects a number above 0, found "${text}"`);
  }
  return String(BigInt(text));
}

function combined(tag: ConstraintTag, before: Checks[string], value: string | number | true): string | number | true {
  if (before === undefined || before === value) return value;
  if (tag === "format" || tag === "multipleOf") {
    throw new BadConstraint(`@${tag} is given twice: ${value} here and ${before} by the type; keep one of them`);
  }
  const isLeast = /^(min|exclusiveMin)/.test(tag);
  const isStricter = typeof value === "string" ? BigInt(value) > BigInt(before) : value > before;
  return isStricter === isLeast ? value : before;
}

/** Returns `type` unchanged. Throws if no value can satisfy both its own bounds and those in its `checks`. */
export function possible(type: Type): Type {
  const { checks, ...own } = type as Type & { checks?: Checks };
  if (checks === undefined) return type;
  const bounds = { ...own as unknown as Checks, ...checks };
  const of = (name: string): number | bigint | undefined => {
    const bound = bounds[name];
    if (typeof bound === "string" && type.kind === "bigint") return BigInt(bound);
    return typeof bound === "number" ? bound : undefined;
  };
  inOrder(of("minProperties"), of("maxProperties"), "minProperties", "maxProperties");
  for (const [least, greatest] of [["exclusiveMinimum", "maximum"], ["minimum", "exclusiveMaximum"]] as const) {
    const low = of(least);
    const high = of(greatest);
    if (low === undefined || high === undefined || low < high) continue;
    throw new BadConstraint(`no number is between @${least} ${low} and @${greatest} ${high}`);
  }
  return type;
}
