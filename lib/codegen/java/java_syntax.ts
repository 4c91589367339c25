import { type Doc, indented, type Lines, lines, type Literal } from "../model/mod.ts";

/** Java's keywords and literals. */
export const KEYWORDS: readonly string[] =
  ("abstract assert boolean break byte case catch char class const continue default do double else enum extends " +
    "false final finally float for goto if implements import instanceof int interface long native new null package " +
    "private protected public return short static strictfp super switch synchronized this throw throws transient " +
    "true try void volatile while yield _").split(" ");

const unicodeEscape = (prefix: string) => (unit: string): string =>
  prefix + unit.charCodeAt(0).toString(16).padStart(4, "0");

/** Escapes all non-ASCII characters of a source file, because JDK 17 reads sources in the machine's charset. */
export function inAscii(source: string): string {
  return source.replace(/[\u0080-\uffff]/g, unicodeEscape("\\u"));
}

/**
 * Converts a class name to ASCII. It is also a file name, and javac fails on characters that the machine's charset
 * lacks.
 */
export function fileSafe(identifier: string): string {
  return identifier.replace(/[\u0080-\uffff]/g, unicodeEscape("_u"));
}

/** A string literal. Escapes are octal: the compiler replaces `\u000a` before it looks for the literal's end. */
export function quoted(text: string): string {
  const octal = (sign: string): string => `\\${sign.charCodeAt(0).toString(8).padStart(3, "0")}`;
  return `"${text.replace(/["\\]/g, "\\$&").replace(/[^ -~\u0100-\uffff]/g, octal)}"`;
}

const BYTES_A_LINE = 48;
/**
 * The number of lines per string constant. The compiler joins them, and a constant holds at most 65,535 bytes of UTF-8.
 */
const LINES_A_CONSTANT = 500;

/** Returns a Java expression for a byte array. */
export function byteArray(bytes: Uint8Array): string {
  const parts: string[] = [];
  for (let start = 0; start < bytes.length; start += BYTES_A_LINE) {
    const before = start === 0 ? "" : parts.length % LINES_A_CONSTANT === 0 ? ",\n    " : "\n        + ";
    parts.push(before + quoted(String.fromCharCode(...bytes.subarray(start, start + BYTES_A_LINE))));
  }
  return `CellMethod.bytes(\n    ${parts.join("")})`;
}

/** A literal as a `String`, `boolean`, `double` or `BigInteger`. */
export function literalExpression(value: Literal): string {
  if (typeof value === "string") return quoted(value);
  if (typeof value === "bigint") return `new BigInteger("${value}")`;
  return typeof value === "number" && /^-?\d+$/.test(String(value)) ? `${value}.0` : String(value);
}

/** Formats a block: `head {`, the indented body, and `}`. */
export function block(head: string, ...body: Lines[]): string[] {
  const inner = indented("  ", body);
  return inner.length === 0 ? [`${head} {}`] : [`${head} {`, ...inner, "}"];
}

/** The members of a class, with empty lines between them. */
export function spaced(...members: Lines[]): Lines {
  return members.map((member) => lines(member)).filter((text) => text !== "").join("\n\n") || undefined;
}

/** Formats a list in parentheses: on one line if it is short, and otherwise one item per line. */
export function parenthesized(items: readonly string[]): string {
  const line = items.join(", ");
  if (line.length <= 60 && !line.includes("\n")) return `(${line})`;
  return `(\n${lines(indented("    ", items.join(",\n")))})`;
}

/** A description of a parameter or of a record's component. */
export interface ParamDoc {
  readonly name: string;
  readonly lines: readonly string[];
}

/** Generates a Javadoc comment, and `@Deprecated` if needed. */
export function javadoc(doc: Doc, params: readonly ParamDoc[] = []): Lines {
  const prose = doc.lines.join("\n").trim().split(/\n{2,}/).map(html).join("\n\n<p>").replace(/\n(?=&#64;)/g, "<br>\n");
  const tags = [
    // Javadoc 17 cannot read a name with a letter beyond U+FFFF.
    ...params.filter((param) => param.lines.length > 0 && !/[\u{10000}-\u{10ffff}]/u.test(param.name))
      .map((param) => `@param ${param.name} ${html(param.lines.join(" "))}`),
    ...doc.deprecated === undefined ? [] : [`@deprecated ${html(doc.deprecated)}`.trim()],
  ];
  const text = [prose, tags.join("\n")].filter((part) => part !== "").join("\n\n");
  const comment = text.includes("\n") || text.length > 90
    ? ["/**", text.split("\n").map((line) => ` * ${line}`.trimEnd()), " */"]
    : text !== "" && `/** ${text} */`;
  return [comment, doc.deprecated !== undefined && "@Deprecated"];
}

/** Escapes text for Javadoc, so that it cannot form a tag, an escape or the end of the comment. */
function html(text: string): string {
  const escaped = text.replace(/[&<>@\\]|(?<=\*)\/|^\//gm, (sign) => `&#${sign.charCodeAt(0)};`);
  return escaped.replace(/(?<!`)`([^`\n]+)`(?!`)/g, "<code>$1</code>");
}

/** Whether a package can have this name. */
export function isPackageName(name: string): boolean {
  return name.split(".").every((part) => /^[A-Za-z_]\w*$/.test(part) && !KEYWORDS.includes(part));
}
