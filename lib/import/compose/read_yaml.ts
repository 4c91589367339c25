import type { Alias, Document, ParsedNode, Scalar, YAMLMap } from "yaml";
import { tolerating } from "../../base/mod.ts";
import { Entry, type EntryValue, type Origin } from "./entry.ts";
import { malformed } from "./malformed.ts";

/** The limits of a file after its aliases are expanded. A few lines of nested aliases could otherwise fill the memory. */
const VALUES_MAX = 20_000;
const DEPTH_MAX = 32;

/** Parses the documents of a file, and expands aliases and `<<`. Throws INVALID_ARGUMENT with the line of a mistake. */
export function readYaml(text: string, file: string, origin: Omit<Origin, "at">): Entry[] {
  // A deploy without settings loads the table of kinds too, and must not pay for the parser.
  const { isAlias, isMap, isPair, isScalar, LineCounter, parseAllDocuments, visit }: typeof import("yaml") = require(
    "yaml",
  );
  const lineCounter = new LineCounter();
  const atOffset = (offset: number): string => `${file}:${lineCounter.linePos(offset).line}`;
  const targets = new Map<Alias, ParsedNode | undefined>();
  let count = 0;

  function entryOf(written: ParsedNode | null, at: string, depth: number): Entry {
    if (++count > VALUES_MAX || depth > DEPTH_MAX) {
      throw malformed(
        at,
        `expected at most ${VALUES_MAX} values in ${DEPTH_MAX} levels, counting each use of an alias`,
      );
    }
    const node = isAlias(written) ? targets.get(written) : written;
    if (node === undefined) {
      throw malformed(at, "no anchor has the name of this alias. Put a text that begins with * in quotes");
    }
    return new Entry(valueOf(node, at, depth + 1), { ...origin, at, tag: node?.tag });
  }

  function valueOf(node: ParsedNode | null, at: string, depth: number): EntryValue {
    if (node === null || isAlias(node)) return undefined;
    if (isScalar(node)) return scalarText(node, at);
    if (isMap(node)) return mergedValue(node, depth);
    if (node.items.some(isPair)) throw malformed(at, "expected a plain list, without !!omap or !!pairs");
    return node.items.map((item) => entryOf(item, atOffset(item.range[0]), depth));
  }

  function mergedValue(node: YAMLMap.Parsed, depth: number): EntryValue {
    const fields = new Map<string, Entry>();
    const inherited: Entry[] = [];
    for (const { key, value } of node.items) {
      const at = atOffset((key ?? node).range[0]);
      if (!isScalar(key) || key.source.includes("\0")) throw malformed(at, "expected a name before the colon");
      if (fields.has(key.source)) throw malformed(at, `${key.source} is written twice`);
      if (key.source === "<<") inherited.push(...entryOf(value, at, depth).items());
      else fields.set(key.source, entryOf(value, at, depth));
    }
    // Coolify also merges lists: of volumes, and of NAME=VALUE.
    if (fields.size === 0 && inherited.length > 0 && inherited.every(({ value }) => typeof value === "string")) {
      return inherited;
    }
    const mappings = inherited.map((one) => /^\w+=/.test(String(one.value)) ? one.with([one]) : one);
    return new Map([...mappings.reverse().flatMap((entry) => [...entry.fields()]), ...fields]);
  }

  function rootOf(document: Document.Parsed): Entry {
    const [error] = document.errors;
    // Some of the library's messages quote the value.
    if (error) {
      const pasted = text.search(/^ *(?:[\w-]+:|-)?\u00a0/m);
      if (pasted !== -1) throw malformed(atOffset(pasted), "invalid YAML: replace the no-break space with a plain one");
      throw malformed(atOffset(error.pos[0]), `invalid YAML: ${MISTAKES[error.code] ?? ANY_MISTAKE}`);
    }
    const anchors = new Map<string, ParsedNode>();
    visit(document, {
      Alias: (_, alias) => void targets.set(alias, anchors.get(alias.source)),
      Value: (_, node) => void (node.anchor && anchors.set(node.anchor, node as ParsedNode)),
    });
    return entryOf(document.contents, atOffset(document.range[0]), 0);
  }

  const options = { lineCounter, prettyErrors: false, uniqueKeys: false };
  // The library is recursive, and overflows the stack before `entryOf` can count the levels.
  const roots = tolerating(RangeError, () => parseAllDocuments(text, options).map(rootOf));
  if (roots === undefined) throw malformed(file, `expected at most ${DEPTH_MAX} levels`);
  return roots;
}

const ANY_MISTAKE = 'check the indentation, and put a value with ": " or a special first character in quotes';
const MISTAKES: { readonly [code: string]: string } = {
  TAB_AS_INDENT: "indent with spaces, not with tabs",
  MISSING_CHAR: "a quote, a bracket, a colon or a space is missing here or above",
  BAD_DQ_ESCAPE: "put a value with backslashes in single quotes",
};

function scalarText({ value, source }: Scalar.Parsed, at: string): string | undefined {
  if (String(value).includes("\0")) throw malformed(at, "a value cannot contain a zero byte");
  if (typeof value !== "number") return value === null ? undefined : String(value);
  // Compose reads a leading zero as octal, and keeps all digits of a long number.
  return /^0[0-7]+$/.test(source) ? String(parseInt(source, 8)) : /^-?[1-9]\d*$/.test(source) ? source : String(value);
}
