import type { ResolvedType, Schema } from "../types/mod.ts";

/** The constraints of two types that are no part of fingerprints, as far as they differ. */
export interface CheckDifference {
  /** Only the sender's type has them. */
  sent: string[];
  /** Only the receiver's type has them. */
  expected: string[];
}

/** Undefined for types that agree. */
export function checkDifference(from: ResolvedType, to: ResolvedType): CheckDifference | undefined {
  const [sent, expected] = [checkTexts(from), checkTexts(to)];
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

/** Whether methods of one gene may differ in these constraints. */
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
