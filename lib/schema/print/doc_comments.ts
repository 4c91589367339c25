import { CONTROLS, escapeControl } from "../../base/mod.ts";
import type { Annotations, TextChecks, Type } from "../types/mod.ts";

/** The audience of printed comments: people, or the schema reader, which must arrive at the same fingerprints. */
export type Reader = "people" | "types";

const ESCAPED_IN_PATTERN = new RegExp(`[${CONTROLS}\\u2028\\u2029]`, "gu");
const LEFT_OUT_OF_COMMENT = new RegExp(`(?!\\t)[${CONTROLS}]`, "gu");

/** Constraints in the order in which they are shown. */
const NAMES = [
  "minimum",
  "maximum",
  "exclusiveMinimum",
  "exclusiveMaximum",
  "multipleOf",
  "minLength",
  "maxLength",
  "format",
  "pattern",
  "minItems",
  "maxItems",
  "uniqueItems",
  "minProperties",
  "maxProperties",
];
/**
 * The constraints that are part of fingerprints and printed as tags. A number's format is printed as its type's name
 * instead.
 */
const COUNTED = new Set(["minimum", "maximum", "minLength", "maxLength", "pattern", "minItems", "maxItems"]);

/**
 * Returns a type's constraints as JSDoc tags that Cell can read back. In generated declarations, `@check` marks a
 * constraint that is outside the schema's fingerprint although its plain tag would be inside.
 */
export function constraintTags(type: Type, reader: Reader = "people"): string[] {
  // Print all members' tags on the union. When they are read back, each applies only to the members that it fits.
  if (type.kind === "union") return [...new Set(type.members.flatMap((member) => constraintTags(member, reader)))];
  const { checks = {} } = type as { checks?: { patterns?: string[]; propertyNames?: TextChecks } };
  const tags = (constraints: object, isCounted: boolean): string[] =>
    NAMES.flatMap((name) => {
      const value = (constraints as { [name: string]: unknown })[name];
      if (value === undefined || (isCounted && !COUNTED.has(name))) return [];
      const tag = !isCounted && reader === "types" && COUNTED.has(name) ? `@check ${name}` : `@${name}`;
      return [value === true ? tag : `${tag} ${onOneLine(String(value))}`];
    });
  const patterns = (checks.patterns ?? []).flatMap((pattern) => tags({ pattern }, false));
  // Declarations have no tag for key constraints, so callers leave that check to the service.
  const ofKeys = reader === "types" || checks.propertyNames === undefined
    ? []
    : constraintTags({ kind: "string", checks: checks.propertyNames }).map((tag) => `@propertyNames ${tag.slice(1)}`);
  return [...tags(type, true), ...tags(checks, false), ...patterns, ...ofKeys];
}

/** Returns the JSDoc tags for a title, a deprecation, a default and examples. */
function annotationTags({ title, deprecated, default: initial, examples = [] }: Annotations): string[] {
  return [
    ...(title === undefined ? [] : [`@title ${title}`]),
    ...(deprecated === undefined ? [] : [`@deprecated ${deprecated}`]),
    ...(initial === undefined ? [] : [`@default ${initial}`]),
    ...examples.map((example) => `@example ${example}`),
  ];
}

/** Replaces line ends and other control characters in a regular expression with their escape sequences. */
function onOneLine(pattern: string): string {
  return pattern.replace(ESCAPED_IN_PATTERN, escapeControl);
}

/**
 * Formats lines as an indented JSDoc comment with a trailing newline, or returns "" for no lines. Text from a schema
 * cannot close the comment, control a terminal, or reorder text in an editor.
 */
export function comment(lines: readonly string[], indent: string): string {
  const safe = lines.flatMap((line) => line.split(/\r\n|[\n\r\u2028\u2029]/)).map((line) =>
    line.replace(LEFT_OUT_OF_COMMENT, "").replaceAll("*/", "*\\/").trimEnd()
  );
  if (safe.every((line) => line === "")) return "";
  if (safe.length === 1) return `${indent}/** ${safe[0]} */\n`;
  return `${indent}/**\n${safe.map((line) => `${indent} *${line === "" ? "" : ` ${line}`}\n`).join("")}${indent} */\n`;
}

/** The lines of a description with the constraints of what it describes. */
export function documentation(about: Annotations & { doc?: string }, type?: Type, reader?: Reader): string[] {
  const { doc } = about;
  return [
    ...(doc === undefined || doc === "" ? [] : [doc]),
    ...annotationTags(about),
    ...(type === undefined ? [] : constraintTags(type, reader)),
  ];
}
