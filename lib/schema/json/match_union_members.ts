import { CellError } from "../../base/mod.ts";
import { type Alternative, type Decision, Row, rowOfPart, type Test, unionPlan } from "../unions/mod.ts";
import type { Definitions, Type } from "../types/mod.ts";
import { isDate, isDecimal, isNumberWord } from "./scalar_formats.ts";

/**
 * The members that JSON can belong to where only its contents tell, the likeliest first: one in most unions. `isWhole`
 * says that nothing will be added to it, so that what is not there counts too.
 */
export function alternativesFor(json: object, decision: Decision, isWhole = true): readonly Alternative[] {
  const choose = (isConverted: boolean): readonly Alternative[] => {
    let finding = decision.start;
    for (const test of decision.tests) {
      const part = Object.hasOwn(json, test.at) ? (json as { [at: string | number]: unknown })[test.at] : undefined;
      if (part !== undefined || isWhole) finding = decision.see(finding, test, rowOfJson(test, part, isConverted));
    }
    return decision.chosen(finding.choice);
  };
  return [...new Set([...choose(false), ...choose(true)])];
}

/**
 * JSON writes dates, bytes and bigints as text: text is one of them where no member has text, and wherever it can be if it
 * is to be converted.
 */
function rowOfJson(test: Test, json: unknown, isConverted: boolean): number {
  const row = rowOfPart(test, json);
  const occurs = (other: number): boolean => (test.rows & 1 << other) !== 0;
  if (!isConverted && (row >= Row.literals || occurs(row))) return row;
  return readAs(json).find(occurs) ?? row;
}

/** What else JSON may stand for, the likeliest first. */
function readAs(json: unknown): number[] {
  if (typeof json === "number") return [Row.bigint, Row.date];
  if (typeof json === "bigint") return [Row.number];
  if (Array.isArray(json)) return [Row.map];
  if (typeof json !== "string") return [];
  return [
    ...(isDate(json) ? [Row.date] : []),
    ...(isDecimal(json) ? [Row.bigint] : []),
    ...(isNumberWord(json) ? [Row.number] : []),
    Row.bytes,
    Row.date,
  ];
}

/** One type for what may be of several; the first one where they do not go together. */
export function typeOfAny(types: readonly Type[], definitions: Definitions): Type | undefined {
  const distinct = [...new Set(types)];
  if (distinct.length < 2) return distinct[0];
  const union: Type = { kind: "union", members: distinct };
  try {
    unionPlan(union, definitions);
    return union;
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    return distinct.find(({ kind }) => kind === "unknown") ?? distinct[0];
  }
}
