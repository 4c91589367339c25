import { CellError, tolerating } from "../../base/mod.ts";
import { type Alternative, type Decision, Row, rowOfPart, type Test, unionPlan } from "../unions/mod.ts";
import type { Definitions, Type } from "../types/mod.ts";
import { isDate, isDecimal, isNumberWord } from "./scalar_formats.ts";

/**
 * Returns the union members that JSON may belong to, judged by its contents, most likely first. Usually there is one.
 * `isWhole` means that the value is complete, so absent properties count too.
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
 * Returns the category (`Row`) of a JSON value, for choosing a union member. JSON writes dates, bytes and bigints as
 * text. Text counts as one of those if no member accepts text or, with `isConverted`, whenever possible.
 */
function rowOfJson(test: Test, json: unknown, isConverted: boolean): number {
  const row = rowOfPart(test, json);
  const occurs = (other: number): boolean => (test.rows & 1 << other) !== 0;
  if (!isConverted && (row >= Row.literals || occurs(row))) return row;
  return readAs(json).find(occurs) ?? row;
}

/** Returns the other kinds of value that a JSON value may represent, most likely first. */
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

/** Returns the union of the types, or the first type if they cannot form a union. */
export function typeOfAny(types: readonly Type[], definitions: Definitions): Type | undefined {
  const distinct = [...new Set(types)];
  if (distinct.length < 2) return distinct[0];
  const union: Type = { kind: "union", members: distinct };
  if (tolerating(CellError, () => unionPlan(union, definitions)) !== undefined) return union;
  return distinct.find(({ kind }) => kind === "unknown") ?? distinct[0];
}
