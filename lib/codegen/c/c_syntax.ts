import { type Doc, indented, type Lines, lines, type Literal } from "../model/mod.ts";

/** The keywords of C and C++, and the macros in lower case that compilers and system headers define. */
export const KEYWORDS: ReadonlySet<string> = new Set(
  ("alignas alignof and and_eq asm auto bitand bitor bool break case catch char char8_t char16_t char32_t class " +
    "co_await co_return co_yield compl concept const const_cast consteval constexpr constinit continue decltype " +
    "default delete do double dynamic_cast else enum explicit export extern false float for friend goto if inline int " +
    "long mutable namespace new noexcept not not_eq nullptr operator or or_eq private protected public register " +
    "reinterpret_cast requires restrict return short signed sizeof static static_assert static_cast struct switch " +
    "template this thread_local throw true try typedef typeid typename typeof typeof_unqual union unsigned using " +
    "virtual void volatile wchar_t while xor xor_eq " +
    "basename complex d_fileno errno h_addr h_errno i386 imaginary linux math_errhandling msg_cbytes noreturn " +
    "sched_priority st_atime st_ctime st_mtime stderr stdin stdout unix").split(" "),
);

/**
 * Matches member names that system headers may define as macros, such as `si_pid` and `ifr_name`. They vary by C
 * library.
 */
export const MEMBER_MACROS = /^(?:if[acr]|s6|sa|si|sigev|uh|ut)_/;

/** The number of bytes on each line of an array initializer. */
const LINE_BYTES = 24;

/** Formats a block: `head {`, the indented body, and `end`. */
export function block(head: string, body: Lines, end = "}"): string {
  return lines(`${head} {`.trimStart(), indented("    ", body), end);
}

/** Converts an identifier to ASCII: `ö` becomes `_u00f6`. */
export function asciiName(name: string): string {
  return name.replace(/[^\w]/gu, (letter) => `_u${letter.codePointAt(0)!.toString(16).padStart(4, "0")}`);
}

/** Formats the declaration `type name`, with no space after a `*`. */
export function declared(type: string, name: string): string {
  return type.endsWith("*") ? type + name : `${type} ${name}`;
}

/**
 * Returns a C string literal in UTF-8. It uses octal escapes, which have a fixed length, and escapes `?` to avoid
 * trigraphs.
 */
export function quoted(text: string): string {
  const signs = Array.from(new TextEncoder().encode(text), (byte) => {
    const sign = String.fromCharCode(byte);
    return /["\\?]/.test(sign) ? `\\${sign}` : /[ -~]/.test(sign) ? sign : `\\${byte.toString(8).padStart(3, "0")}`;
  });
  return `"${signs.join("")}"`;
}

/** The initializer of a `cell_string`. */
export function stringCode(text: string): string {
  return `{${quoted(text)}, ${Buffer.byteLength(text)}}`;
}

/** Returns the initializer of a `cell_bytes` as an array, since a string literal may exceed a compiler's limit. */
export function bytesCode(bytes: Uint8Array): string {
  const rows: string[] = [];
  for (let at = 0; at < bytes.length; at += LINE_BYTES) rows.push(`${bytes.slice(at, at + LINE_BYTES).join(",")},`);
  return block("{(const uint8_t[])", rows, `}, ${bytes.length}}`);
}

/** The initializer of the runtime's token for a literal. */
export function tokenCode(value: Literal | null): string {
  switch (typeof value) {
    case "string":
      return `{.row = CELL__TEXT, .data = ${quoted(value)}, .length = ${Buffer.byteLength(value)}}`;
    case "number":
      return `{.row = CELL__NUMBER, .number = ${value}${/[.e]/.test(String(value)) ? "" : ".0"}}`;
    case "bigint":
      return `{.row = CELL__WIDE, .integer = {${value < 0n}, UINT64_C(${value < 0n ? -value : value})}}`;
    default:
      return `{.row = ${value === null ? "CELL__NIL" : value ? "CELL__TRUE" : "CELL__FALSE"}}`;
  }
}

/** Formats a description as a C comment, or returns nothing if it is empty. */
export function documented({ lines: text, deprecated }: Doc): Lines {
  const all = [...text, ...deprecated === undefined ? [] : [`@deprecated ${deprecated}`.trimEnd()]]
    .map((line) => line.replace(/\*(?=\/)|\/(?=\*)|\?(?=\?)/g, "$& "));
  if (all.length <= 1) return all.map((line) => `/** ${line} */`);
  return ["/**", all.map((line) => ` * ${line}`.trimEnd()), " */"];
}

/** Wraps the body in an include guard. */
export function guarded(macro: string, body: Lines): Lines {
  return [`#ifndef ${macro}`, `#define ${macro}`, "", body, "", "#endif"];
}
