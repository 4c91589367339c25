import { jsonText } from "../../base/mod.ts";
import { type Doc, indented, type Literal } from "../model/mod.ts";

/** One level of indentation. */
export const INDENT = "    ";

const LINE_LENGTH_MAX = 120;

/** Words that no identifier may be. */
export const KEYWORDS: readonly string[] = ("False None True and as assert async await break class continue def del " +
  "elif else except finally for from global if import in is lambda nonlocal not or pass raise return try while with " +
  "yield").split(" ");

/**
 * Whether a name is a valid Python identifier as it is. Names that begin with two underscores are not, since Python
 * mangles them.
 */
export function isIdentifier(name: string): boolean {
  return /^(?!__|_\p{Lu})[\p{L}_][\p{L}\p{Nd}_]*$/u.test(name) && name === name.normalize("NFKC") &&
    !name.includes("\u2e2f") && !KEYWORDS.includes(name);
}

/** A literal as Python writes it. */
export function literal(value: Literal): string {
  if (typeof value === "boolean") return value ? "True" : "False";
  return typeof value === "string" ? jsonText(value).replaceAll("\ufeff", "\\ufeff") : String(value);
}

/** Formats a description as a docstring, or returns nothing if it is empty. `more` holds extra paragraphs. */
export function docstring({ lines, deprecated }: Doc, ...more: (readonly string[])[]): string[] {
  const paragraphs = [lines, deprecated === undefined ? [] : [`Deprecated. ${deprecated}`.trim()], ...more];
  const text = paragraphs.map((paragraph) => paragraph.join("\n")).filter((paragraph) => paragraph !== "").join("\n\n");
  const safe = text.replaceAll("\\", "\\\\").replace(/"(?="|$)/g, '\\"');
  return safe === "" ? [] : [`"""${safe}${safe.includes("\n") ? "\n" : ""}"""`];
}

/**
 * Joins items between a prefix and a suffix: on one line if it fits at this indentation, and otherwise one item per
 * line.
 */
export function listed(before: string, items: readonly string[], after: string, depth = 0): string {
  const line = `${before}${items.join(", ")}${after}`;
  if (!line.includes("\n") && line.length + depth * INDENT.length <= LINE_LENGTH_MAX) return line;
  return [before, ...indented(INDENT, items.map((item) => `${item},`)), after].join("\n");
}

/** Bytes as a string of hex digits, in lines that Python joins. */
export function hexString(bytes: Uint8Array): string {
  return bytes.toHex().match(/.{1,108}/g)!.map((part) => `"${part}"`).join("\n");
}
