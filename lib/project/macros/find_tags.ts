import type ts from "typescript";
import { CellError, type Code } from "../../base/mod.ts";
import { locate } from "../../schema/typescript/mod.ts";
import { displayPath } from "../../host/sys/mod.ts";
import { tagHints } from "./tag_prescan.ts";

const EXAMPLE = "@expand audit.pydantic out=models/order.py";
const MACRO = /^[ \t]+([^\s"'=]+)\.([\p{ID_Start}_$][\p{ID_Continue}$]*)(?=\s|$)/u;
/**
 * Matches a tag's `name=text` option, on the tag's line or the next. Inside quotes, a backslash escapes a quote or a
 * backslash.
 */
const OPTION =
  /^[ \t]*(?:\n[ \t]*\*?)?[ \t]*([A-Za-z][\w-]*)=(?:"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|(?!["'])(\S*))(?=\s|$)/;

/** An exported interface or class with tags. */
export interface TaggedType {
  file: string;
  name: string;
  declaration: ts.InterfaceDeclaration | ts.ClassDeclaration;
  tags: Tag[];
}

/** One `@expand SERVICE.MACRO name=text`. */
export interface Tag {
  on: TaggedType;
  /** `FILE:LINE:COLUMN`, for messages. */
  place: string;
  service: string;
  method: string;
  /** The macro's full name, `SERVICE.MACRO`. */
  macro: string;
  /** The tag's options, sorted by name. */
  options: { [name: string]: string };
}

/** Creates an error whose message begins with the tag's source position. */
export function tagError({ place }: Pick<Tag, "place">, message: string, code: Code = "INVALID_ARGUMENT"): CellError {
  return new CellError(code, `${place}: ${message}`);
}

/** The tags of a file. */
export interface FoundTags {
  types: TaggedType[];
  /** The tags that are malformed or misplaced. */
  mistakes: { macro: string; error: CellError }[];
  warnings: string[];
}

/** Finds the tagged types of a parsed file, in its order. */
export function findTags(compiler: typeof ts, source: ts.SourceFile): FoundTags {
  const types = new Map<string, TaggedType>();
  const mistakes: FoundTags["mistakes"] = [];
  const warnings: string[] = [];
  const hints = tagHints(source.text);
  for (const { pos, end, node } of hints.length === 0 ? [] : docComments(compiler, source)) {
    const body = source.text.slice(0, end - "*/".length);
    let readUntil = pos;
    for (const { offset, word, macro } of hints) {
      if (offset < readUntil || offset >= end || isInCode(source.text.slice(pos, offset))) continue;
      const { line, column } = locate(source.text, offset, 1);
      const place = `${displayPath(source.fileName)}:${line}:${column}`;
      if (macro === undefined) {
        if (!compiler.isInterfaceDeclaration(node) && !compiler.isClassDeclaration(node)) continue;
        warnings.push(`${place}: expected SERVICE.MACRO after @expand, so it does nothing. Write: ${EXAMPLE}`);
      } else if (word !== "expand") {
        warnings.push(`${place}: @${word} is no tag of cell and does nothing. Did you mean @expand?`);
      } else {
        try {
          const { rest, ...words } = parseTag(body.slice(offset + "@expand".length), place);
          readUntil = body.length - rest.length;
          const { name, declaration } = taggable(compiler, node, place);
          const on = types.getOrInsert(name, { file: source.fileName, name, declaration, tags: [] });
          on.tags.push({ on, place, ...words });
        } catch (error) {
          if (!(error instanceof CellError)) throw error;
          mistakes.push({ macro, error });
        }
      }
    }
  }
  return { types: [...types.values()], mistakes, warnings };
}

/** Whether the comment text `before` ends inside a Markdown code span or code block. */
function isInCode(before: string): boolean {
  const blocks = before.split("```");
  return blocks.length % 2 === 0 || blocks.at(-1)!.split("\n").at(-1)!.split("`").length % 2 === 0;
}

/** Each documentation comment, with the outermost node that follows it. */
function docComments(compiler: typeof ts, source: ts.SourceFile): (ts.TextRange & { node: ts.Node })[] {
  const { text } = source;
  const found = new Map<number, ts.TextRange & { node: ts.Node }>();
  const visit = (node: ts.Node): void => {
    if (compiler.isJsxText(node)) return;
    const sameLine = compiler.getTrailingCommentRanges(text, node.pos) ?? [];
    for (const { pos, end } of [...sameLine, ...compiler.getLeadingCommentRanges(text, node.pos) ?? []]) {
      if (text.startsWith("/**", pos) && !found.has(pos)) found.set(pos, { pos, end, node });
    }
    compiler.forEachChild(node, visit);
  };
  compiler.forEachChild(source, visit);
  return [...found.values()];
}

function parseTag(text: string, place: string): Omit<Tag, "on" | "place"> & { rest: string } {
  const [named, service, method] = MACRO.exec(text) ?? [];
  if (named === undefined || service === undefined || method === undefined) {
    throw tagError({ place }, `expected SERVICE.MACRO after @expand, found ${firstWord(text)}. Write: ${EXAMPLE}`);
  }
  const options = new Map<string, string>();
  let rest = text.slice(named.length);
  for (let match = OPTION.exec(rest); match !== null; match = OPTION.exec(rest)) {
    const [whole, name = "", doubleQuoted, singleQuoted, bare] = match;
    if (options.has(name)) throw tagError({ place }, `the option ${name} is given twice`);
    options.set(name, bare ?? (doubleQuoted ?? singleQuoted ?? "").replace(/\\(["'\\])/g, "$1"));
    rest = rest.slice(whole.length);
  }
  if (!/^[ \t]*(?:\n|@|\**$)/.test(rest)) {
    throw tagError({ place }, `expected an option as name=text or name="some text", found ${firstWord(rest)}`);
  }
  const sorted = Object.fromEntries([...options].sort(([a], [b]) => a < b ? -1 : 1));
  return { service, method, macro: `${service}.${method}`, options: sorted, rest };
}

function firstWord(text: string): string {
  return JSON.stringify(/\S{1,60}/.exec(text)?.[0] ?? "");
}

/**
 * Returns the type that a tag is on. It must be an interface or class exported by name, since TypeScript merges
 * declarations from other files only into those.
 */
function taggable(compiler: typeof ts, node: ts.Node, place: string): Pick<TaggedType, "name" | "declaration"> {
  if (compiler.isTypeAliasDeclaration(node)) {
    const advice = compiler.isUnionTypeNode(node.type)
      ? "tag an `export interface` that has a property of that type"
      : `write \`export interface ${node.name.text}\``;
    throw tagError({ place }, `${node.name.text} is a type alias, which cannot have a tag; ${advice}`);
  }
  if (!compiler.isInterfaceDeclaration(node) && !compiler.isClassDeclaration(node)) {
    throw tagError({ place }, "@expand belongs in the comment of an `export interface` or an `export class`");
  }
  const name = node.name?.text ?? "Name";
  const wanted = `write \`export ${compiler.isClassDeclaration(node) ? "class" : "interface"} ${name}\``;
  const flags = compiler.getCombinedModifierFlags(node);
  if (!compiler.isSourceFile(node.parent)) throw tagError({ place }, `${name} is nested; ${wanted} at the top level`);
  if (flags & compiler.ModifierFlags.Default) {
    throw tagError({ place }, `${name} is a default export, to which nothing can be added; ${wanted}`);
  }
  if (!(flags & compiler.ModifierFlags.Export)) {
    throw tagError({ place }, `${name} is not exported where it is declared; ${wanted}`);
  }
  return { name, declaration: node };
}
