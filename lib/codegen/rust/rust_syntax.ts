import { type Doc, indented, type Lines, lines, type Literal } from "../model/mod.ts";

/** The keywords of every edition. */
export const KEYWORDS: ReadonlySet<string> = new Set(
  ("abstract as async await become box break const continue crate do dyn else enum extern false final fn for gen if " +
    "impl in let loop macro match mod move mut override priv pub ref return self Self static struct super trait true " +
    "try type typeof unsafe unsized use virtual where while yield").split(" "),
);

/** The number of bytes on each line of a byte string. */
const LINE_BYTES = 48;

/** Formats a block: `head {`, the indented body, and `end`. */
export function block(head: string, body: Lines, end = "}"): string {
  return lines(`${head} {`, indented("    ", body), end);
}

/** A string literal. */
export function quoted(text: string): string {
  const escaped = text.toWellFormed().replace(/["\\]/g, "\\$&")
    .replace(/(?! )[\p{C}\p{Z}]/gu, (sign) => `\\u{${sign.codePointAt(0)!.toString(16)}}`);
  return `"${escaped}"`;
}

/** A byte string literal, over several lines if it is long. */
export function byteString(bytes: Uint8Array): string {
  const signs = Array.from(bytes, (byte) => {
    const sign = String.fromCharCode(byte);
    return /\w/.test(sign) ? sign : `\\x${byte.toString(16).padStart(2, "0")}`;
  });
  const rows: string[] = [];
  for (let at = 0; at < signs.length; at += LINE_BYTES) rows.push(signs.slice(at, at + LINE_BYTES).join(""));
  return `b"${rows.join("\\\n    ")}"`;
}

/** Returns the Rust expression for a literal, as a variant of the client runtime's enum `Literal`. */
export function literalCode(value: Literal | null): string {
  if (value === null) return "rt::Literal::Nil";
  if (typeof value === "string") return `rt::Literal::Text(${quoted(value)})`;
  if (typeof value === "number") return `rt::Literal::Number(${value}${/[.e]/.test(String(value)) ? "" : ".0"})`;
  return `rt::Literal::${typeof value === "bigint" ? "BigInt" : "Bool"}(${value})`;
}

/** Matches what starts a code block or HTML in Markdown: a fence, an indentation or a tag. */
const BEYOND_PROSE = /```|~~~|\s{3}|\t|</;

/**
 * Keeps `cargo test` from running code in a doc comment, and `cargo doc` from rendering its HTML. Everything from the
 * first non-prose line goes into one text block, whose fence is longer than any fence inside it.
 */
function inertMarkdown(text: readonly string[]): readonly string[] {
  const first = text.findIndex((line) => BEYOND_PROSE.test(line));
  if (first < 0) return text;
  const rest = text.slice(first);
  const longest = (rest.join("\n").match(/`+/g) ?? []).reduce((most, run) => Math.max(most, run.length), 2);
  const fence = "`".repeat(longest + 1);
  return [...text.slice(0, first), `${fence}text`, ...rest, fence];
}

/** A doc comment and the attribute for a deprecation. An item may have only one such comment. */
export function documented({ lines: text, deprecated }: Doc): Lines {
  return [
    inertMarkdown(text).map((line) => `/// ${line}`.trimEnd()),
    deprecated !== undefined && (deprecated === "" ? "#[deprecated]" : `#[deprecated(note = ${quoted(deprecated)})]`),
  ];
}

/** The Rust lints to silence in generated code, since a program uses only a part of that code. */
export const ALLOWED = "dead_code, unused_imports, unreachable_pub, clippy::all, clippy::pedantic, clippy::nursery";
/** The lints to allow because names, descriptions and deprecations come from the schema. */
export const ALLOWED_OF_SCHEMA =
  "deprecated, missing_docs, non_camel_case_types, non_snake_case, unused_variables, rustdoc::all";
