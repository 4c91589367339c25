import { type Doc, indented, type Lines, pascalCase } from "../model/mod.ts";

/** Go's keywords. */
export const KEYWORDS: readonly string[] =
  ("break case chan const continue default defer else fallthrough for func go goto if import interface map package " +
    "range return select struct switch type var").split(" ");

/** Whether a package can have this name. */
export function isPackageName(name: string): boolean {
  return /^(?!_$)[A-Za-z_]\w*$/.test(name) && !KEYWORDS.includes(name);
}

/** Words that Go writes in one case: `userID`, `URL`. */
const INITIALISMS = /(?:Api|Cpu|Dns|Html|Https?|Id|Ip|Json|Sql|Tcp|Tls|Ttl|Udp|Uri|Url|Uuid|Xml)(?!\p{Ll})/gu;

/** An identifier in camel or Pascal case, with initialisms as Go writes them. */
export function withInitialisms(identifier: string): string {
  return identifier.replace(INITIALISMS, (word) => word.toUpperCase());
}

/**
 * Returns an exported Go identifier. A name whose first letter has no capital form gets the prefix X, as in Protobuf.
 */
export function exportedName(name: string): string {
  return withInitialisms(pascalCase(name)).replace(/^\P{Lu}/u, "X$&");
}

/** Returns a Go string literal, with invisible characters escaped. */
export function quoted(text: string): string {
  return JSON.stringify(text.toWellFormed()).replace(
    /[^ -~\p{L}\p{N}]/gu,
    (sign) => `\\U${sign.codePointAt(0)!.toString(16).padStart(8, "0")}`,
  );
}

const BYTES_A_LINE = 64;

/** Returns a Go string expression for arbitrary bytes. Continuation lines are indented once. */
export function byteString(bytes: Uint8Array): string {
  const parts: string[] = [];
  for (let start = 0; start < bytes.length; start += BYTES_A_LINE) {
    const text = String.fromCharCode(...bytes.subarray(start, start + BYTES_A_LINE));
    parts.push(
      `"${text.replace(/[^ !#-[\]-~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`)}"`,
    );
  }
  return parts.join(" +\n\t");
}

/** Formats a block: `head {`, the indented body, and `tail`. */
export function block(head: string, body: Lines, tail = "}"): string[] {
  return [`${head} {`, ...indented("\t", body), tail];
}

/** One line of a struct or of a group of constants, and the comment above it. */
export interface Row {
  readonly comment?: readonly string[];
  readonly name: string;
  readonly rest: string;
  readonly tag?: string | undefined;
}

/** Aligns rows as gofmt does. A comment starts a new alignment group. */
export function aligned(rows: readonly Row[]): string[] {
  const runs: Row[][] = [];
  for (const row of rows) {
    if (runs.length === 0 || row.comment?.length) runs.push([]);
    runs.at(-1)!.push(row);
  }
  return runs.flatMap((run) => {
    const names = padded(run.map(({ name }) => name));
    const rests = withTags(run);
    return run.flatMap((row, index) => [...row.comment ?? [], `${names[index]} ${rests[index]}`]);
  });
}

function padded(cells: readonly string[]): string[] {
  const width = Math.max(...cells.map((cell) => [...cell].length));
  return cells.map((cell) => cell + " ".repeat(width - [...cell].length));
}

/** Formats rows with the tags of adjacent rows aligned. */
function withTags(rows: readonly Row[]): string[] {
  const groups: Row[][] = [];
  for (const row of rows) {
    if (row.tag === undefined || groups.at(-1)?.[0]?.tag === undefined) groups.push([]);
    groups.at(-1)!.push(row);
  }
  return groups.flatMap((group) =>
    padded(group.map(({ rest }) => rest)).map((rest, index) => `${rest} ${group[index]!.tag ?? ""}`.trimEnd())
  );
}

/** Formats descriptions as a doc comment with a paragraph each, in a form that gofmt leaves unchanged. */
export function comment(...docs: (Doc | string | false)[]): string[] {
  const paragraphs = docs.flatMap((doc) =>
    doc === false ? [] : paragraphsOf(typeof doc === "string" ? [doc] : doc.lines)
  );
  for (const doc of docs) {
    if (typeof doc === "object" && doc.deprecated !== undefined) {
      paragraphs.push(...paragraphsOf([`Deprecated: ${doc.deprecated || "do not use it in new code."}`]));
    }
  }
  return paragraphs.flatMap((paragraph, index) => [
    ...index > 0 ? ["//"] : [],
    ...withoutHeading(paragraph, index > 0).map((line) => line.startsWith("\t") ? `//${line}` : `// ${line}`),
  ]);
}

/**
 * Splits lines into paragraphs. Fenced code is indented. Other lines lose their indentation, which Go would treat as
 * code.
 */
function paragraphsOf(lines: readonly string[]): string[][] {
  const paragraphs: string[][] = [[]];
  let isCode = false;
  for (const line of lines) {
    const isFence = /^\s*```\w*$/.test(line);
    if (isFence) isCode = !isCode;
    if (isFence || line.trim() === "") paragraphs.push([]);
    else paragraphs.at(-1)!.push(isCode ? `\t${line}` : prose(line));
  }
  return paragraphs.filter((paragraph) => paragraph.length > 0);
}

/**
 * Rewrites a comment line so that gofmt leaves it alone. gofmt turns doubled quotes into curly ones, and `+build` into
 * a build constraint.
 */
function prose(line: string): string {
  return line.trim().replaceAll("``", "“").replaceAll("''", "”").replace(/^\+build/, "+ build");
}

/** Adds a full stop to a single line without punctuation, which gofmt would turn into a heading. */
function withoutHeading(paragraph: string[], followsAnother: boolean): string[] {
  const isHeading = followsAnother && paragraph.length === 1 && /^\p{Lu}[^;:!?@]*[\p{L}\p{Nd}]$/u.test(paragraph[0]!);
  return isHeading ? [`${paragraph[0]}.`] : paragraph;
}
