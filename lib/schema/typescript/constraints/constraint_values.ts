import { orThrow } from "../../../base/mod.ts";
import { PATTERN_LENGTH_MAX } from "../../types/mod.ts";
import { compilePattern } from "../../regex/mod.ts";
import type { ConstraintTag } from "./jsdoc.ts";

/** An invalid constraint. The message is reported at the tag's position. */
export class BadConstraint extends Error {}

/** Parses a tag's number, which must be an integer if `isWhole` is set. */
export function numberOf(tag: ConstraintTag, text: string, isWhole: boolean): number {
  const value = /^[-+]?(\d[\d_]*\.?\d*|\.\d+)(e[-+]?\d+)?$/i.test(text) ? Number(text.replaceAll("_", "")) : NaN;
  if (!Number.isFinite(value)) throw new BadConstraint(`@${tag} expects a number, found "${text}"`);
  if (isWhole && !Number.isInteger(value)) {
    throw new BadConstraint(`@${tag} of an integer expects a whole number, found "${text}"`);
  }
  return value;
}

/** Parses a tag's non-negative integer. */
export function countOf(tag: ConstraintTag, text: string): number {
  const value = /^\d[\d_]*$/.test(text) ? Number(text.replaceAll("_", "")) : NaN;
  if (!Number.isSafeInteger(value)) throw new BadConstraint(`@${tag} expects a whole number from 0, found "${text}"`);
  return value;
}

/** A regular expression that can be matched in bounded time. */
export function patternOf(text: string): string {
  if (text === "") throw new BadConstraint("@pattern expects a regular expression, found nothing");
  if (/^\/.+\/[a-z]*$/.test(text)) {
    throw new BadConstraint(`@pattern expects a regular expression without slashes around it, found ${text}`);
  }
  if (text.length > PATTERN_LENGTH_MAX) {
    throw new BadConstraint(`@pattern expects at most ${PATTERN_LENGTH_MAX} characters, found ${text.length}`);
  }
  try {
    new RegExp(text, "u");
  } catch (error) {
    throw new BadConstraint(`@pattern expects a regular expression (flag u): ${(error as Error).message}`);
  }
  orThrow(() => compilePattern(text), (error) => new BadConstraint(`@pattern: ${error.message}`));
  return text;
}

/** Refuses bounds that no value meets. */
export function inOrder<T extends number | bigint>(
  least: T | undefined,
  greatest: T | undefined,
  leastName: string,
  greatestName: string,
): void {
  if (least === undefined || greatest === undefined || least <= greatest) return;
  throw new BadConstraint(`@${leastName} ${least} is greater than @${greatestName} ${greatest}`);
}
