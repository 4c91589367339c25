import type ts from "typescript";
import { type Annotations, EXAMPLES_MAX } from "../../types/mod.ts";

/** The constraint tags that are part of fingerprints; see `apply_constraints.ts`. */
const COUNTED_TAGS = [
  "minimum",
  "maximum",
  "minLength",
  "maxLength",
  "pattern",
  "minItems",
  "maxItems",
] as const;

/** The constraint tags that are enforced but not part of fingerprints; see `unfingerprinted_constraints.ts`. */
const FURTHER_TAGS = [
  "exclusiveMinimum",
  "exclusiveMaximum",
  "multipleOf",
  "format",
  "uniqueItems",
  "minProperties",
  "maxProperties",
] as const;

/** All JSDoc tags that constrain values. */
export const CONSTRAINT_TAGS = [...COUNTED_TAGS, ...FURTHER_TAGS] as const;

/** A JSDoc tag that constrains values. */
export type ConstraintTag = (typeof CONSTRAINT_TAGS)[number];

/** Whether a constraint is part of fingerprints. */
export function isCounted(tag: ConstraintTag): tag is (typeof COUNTED_TAGS)[number] {
  return (COUNTED_TAGS as readonly string[]).includes(tag);
}

/**
 * The JSDoc tags that are recognised in the middle of a line too: the constraints, and tags that often follow a short
 * description.
 */
const INLINE_TAGS = [...CONSTRAINT_TAGS, "default", "deprecated", "title", "module"];
/** Matches a tag, with the optional prefix `TJS-` that another schema generator uses. */
const TAG = /^@(?:TJS-)?([A-Za-z]+)/;

/** `@name text` in a comment. */
export interface DocTag {
  name: string;
  text: string;
  /** The offset of the `@` in the file. */
  offset: number;
}

/** A documentation comment. */
export interface Doc {
  /** The text before the first tag; empty if there is none. */
  description: string;
  tags: DocTag[];
  file: ts.SourceFile;
}

/**
 * The documentation comment in front of a node. The compiler's own parser is not used: it ends a tag at the next `@`,
 * which belongs to many regular expressions, and it would parse the comments of every declaration of every file.
 */
export function docOf(compiler: typeof ts, node: ts.Node): Doc | undefined {
  const file = node.getSourceFile();
  const start = node.getStart(file);
  const ranges = [
    ...(compiler.getTrailingCommentRanges(file.text, node.pos) ?? []).filter(({ end }) =>
      !file.text.slice(end, start).includes("\n")
    ),
    ...(compiler.getLeadingCommentRanges(file.text, node.pos) ?? []),
  ].filter(({ pos, end }) => isDocComment(file.text, pos, end));
  const last = ranges.at(-1);
  return last === undefined ? undefined : parseDoc(file, last.pos, last.end);
}

/**
 * Returns a file's description: its first comment, if that has `@module` or `@file`, is followed by another comment, or
 * precedes an import.
 */
export function fileDoc(compiler: typeof ts, file: ts.SourceFile): string | undefined {
  const first = file.statements[0];
  if (first === undefined) return undefined;
  const comments = (compiler.getLeadingCommentRanges(file.text, first.pos) ?? [])
    .filter(({ pos, end }) => isDocComment(file.text, pos, end));
  if (comments.length === 0) return undefined;
  const doc = parseDoc(file, comments[0]!.pos, comments[0]!.end);
  const isMarked = doc.tags.some(({ name }) =>
    ["module", "file", "fileoverview", "packageDocumentation"].includes(name)
  );
  if (!isMarked && comments.length === 1 && !compiler.isImportDeclaration(first)) return undefined;
  return doc.description === "" ? undefined : doc.description;
}

function isDocComment(text: string, pos: number, end: number): boolean {
  return text.startsWith("/**", pos) && end - pos > "/***/".length;
}

/** Parses the comment at an offset: every line without its asterisk, tags with what follows them. */
function parseDoc(file: ts.SourceFile, pos: number, end: number): Doc {
  const lines: string[] = [];
  const tags: DocTag[] = [];
  let lineStart = pos + "/**".length;
  const bodyEnd = end - "*/".length;
  const append = (text: string): void => {
    const tag = tags.at(-1);
    if (tag === undefined) lines.push(text);
    else tag.text += `\n${text}`;
  };
  while (lineStart <= bodyEnd) {
    const newline = file.text.indexOf("\n", lineStart);
    const lineEnd = newline === -1 || newline > bodyEnd ? bodyEnd : newline;
    const raw = file.text.slice(lineStart, lineEnd);
    const indent = raw.match(/^\s*\*? ?/)![0].length;
    parseLine(raw.slice(indent).trimEnd(), lineStart + indent, tags, append);
    lineStart = lineEnd + 1;
  }
  for (const tag of tags) tag.text = tag.text.trim();
  return { description: plain(lines.join("\n")), tags, file };
}

/** A line may begin with any tag; after other text only INLINE_TAGS are recognised. */
function parseLine(line: string, offset: number, tags: DocTag[], append: (text: string) => void): void {
  const inline = new RegExp(`(?:^|\\s)@(${INLINE_TAGS.join("|")})(?=\\s|$)`);
  let rest = line;
  let restOffset = offset;
  for (;;) {
    const next = rest.match(TAG) ?? rest.match(inline);
    if (next === null) return append(rest);
    const at = next.index! + next[0].indexOf("@");
    if (at > 0) append(rest.slice(0, at).trimEnd());
    const afterTag = next.index! + next[0].length;
    const tag: DocTag = { name: next[1]!, text: "", offset: restOffset + at };
    tags.push(tag);
    // `@pattern` takes the whole rest of its line, since a regular expression may contain text that looks like a tag.
    const following = tag.name === "pattern" ? null : rest.slice(afterTag).match(inline);
    const tagEnd = following === null ? rest.length : afterTag + following.index! + following[0].indexOf("@");
    tag.text = rest.slice(afterTag, tagEnd).trim();
    if (following === null) return;
    rest = rest.slice(tagEnd);
    restOffset += tagEnd;
  }
}

/** `{@link name}` is written as the name. */
function plain(text: string): string {
  return text.replace(/\{@link(?:code|plain)?\s+([^}|\s]+)(?:[\s|]+([^}]*))?\}/g, (_, name, label) => label || name)
    .trim();
}

/** The text of `@param name ...`, without the dash that many put in front. */
export function paramDoc(doc: Doc | undefined, name: string): string | undefined {
  for (const tag of doc?.tags ?? []) {
    if (tag.name !== "param" && tag.name !== "arg") continue;
    const match = tag.text.match(/^(?:\{[^}]*\}\s*)?\[?([\w$]+)(?:=[^\]]*)?\]?\s*(?:-\s*)?([\s\S]*)$/);
    if (match?.[1] === name) return plain(match[2]!) || undefined;
  }
  return undefined;
}

/** Returns a comment's description and annotations as fields to spread into a schema node. */
export function docField(doc: Doc | string | undefined): { doc?: string } & Annotations {
  if (typeof doc !== "object") return doc === undefined || doc === "" ? {} : { doc };
  const textOf = (...names: string[]): string | undefined => doc.tags.find(({ name }) => names.includes(name))?.text;
  const text = doc.description || plain(textOf("description") ?? "");
  const title = textOf("title");
  const deprecated = textOf("deprecated");
  const initial = textOf("default", "defaultValue");
  const examples = doc.tags.filter(({ name, text }) => (name === "example" || name === "examples") && text !== "");
  return {
    ...(text === "" ? {} : { doc: text }),
    ...(title === undefined || title === "" ? {} : { title }),
    ...(deprecated === undefined ? {} : { deprecated: plain(deprecated) }),
    ...(initial === undefined || initial === "" ? {} : { default: initial }),
    ...(examples.length === 0 ? {} : { examples: examples.slice(0, EXAMPLES_MAX).map((tag) => tag.text) }),
  };
}
