import type { ResolvedType, Schema } from "../types/mod.ts";

/** The differences between two types in the constraints that are not part of fingerprints. */
export interface CheckDifference {
  /** The constraints that only the sender's type has. */
  sent: string[];
  /** The constraints that only the receiver's type has. */
  expected: string[];
}

/** Compares the `checks` of two types. Returns undefined if they agree. */
export function checkDifference(from: ResolvedType, to: ResolvedType): CheckDifference | undefined {
  const sent = checkTexts(from);
  const expected = checkTexts(to);
  const difference = {
    sent: sent.filter((text) => !expected.includes(text)),
    expected: expected.filter((text) => !sent.includes(text)),
  };
  return difference.sent.length + difference.expected.length === 0 ? undefined : difference;
}

function checkTexts(type: ResolvedType): string[] {
  return textsOf((type as { checks?: object }).checks ?? {});
}

function textsOf(checks: object): string[] {
  return Object.entries(checks).flatMap(([name, value]) => {
    if (value === true) return [`@${name}`];
    if (Array.isArray(value)) return value.map((pattern) => `@pattern ${pattern}`);
    return name === "propertyNames" ? textsOf(value).map((text) => `${text} of names`) : [`@${name} ${value}`];
  });
}

/**
 * Whether two schemas differ in their `checks` constraints. Fingerprints omit these, so methods with equal fingerprints
 * may still differ in them.
 */
export function haveOtherChecks(old: Schema, current: Schema): boolean {
  return allChecks(old) !== allChecks(current);
}

function allChecks({ methods, types }: Schema): string {
  const found: string[] = [];
  JSON.stringify([methods, types], (name, value) => {
    if (name === "checks") found.push(JSON.stringify(value));
    return value;
  });
  return found.join();
}
