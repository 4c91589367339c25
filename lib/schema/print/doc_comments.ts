import { CONTROLS, escapeControl } from "../../base/mod.ts";
import type { Annotations, TextChecks, Type } from "../types/mod.ts";

/** Who reads the comments: people, or a reader of types that has to find the same fingerprints. */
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
/** A number's format is its type's name. */
const COUNTED = new Set(["minimum", "maximum", "minLength", "maxLength", "pattern", "minItems", "maxItems"]);

/**
 * The JSDoc tags that say what a type's constraints are, as the reader understands them. In declarations `@check` marks
 * those that are no part of the fingerprint although their tag usually is.
 */
export function constraintTags(type: Type, reader: Reader = "people"): string[] {
  // A tag of a union is for the member that it fits, in both directions.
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
  // Declarations have no word for them: a caller leaves them to the service.
  const ofKeys = reader === "types" || checks.propertyNames === undefined
    ? []
    : constraintTags({ kind: "string", checks: checks.propertyNames }).map((tag) => `@propertyNames ${tag.slice(1)}`);
  return [...tags(type, true), ...tags(checks, false), ...patterns, ...ofKeys];
}

/** The tags for what else a comment said. */
function annotationTags({ title, deprecated, default: initial, examples = [] }: Annotations): string[] {
  return [
    ...(title === undefined ? [] : [`@title ${title}`]),
    ...(deprecated === undefined ? [] : [`@deprecated ${deprecated}`]),
    ...(initial === undefined ? [] : [`@default ${initial}`]),
    ...examples.map((example) => `@example ${example}`),
  ];
}

/** Line ends and other control characters as they are written in a regular expression. */
function onOneLine(pattern: string): string {
  return pattern.replace(ESCAPED_IN_PATTERN, escapeControl);
}

/**
 * A JSDoc comment of these lines, each line indented, with a line end after it; nothing for no lines. Text from a
 * schema can neither end it nor command the terminal or reorder the text in the editor that shows it.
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
