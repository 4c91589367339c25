import { refuse } from "../model/mod.ts";
import { literal } from "./python_syntax.ts";

const SPACES = "\\t-\\r \\xa0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000\\ufeff";
const LAST = "\\U0010ffff";

/**
 * The bracket contents that equal JavaScript's character classes. In Rust and Python, these classes would match all of
 * Unicode.
 */
const CLASSES: Readonly<Record<string, string>> = {
  "\\d": "0-9",
  "\\D": `\\x00-/:-${LAST}`,
  "\\w": "0-9A-Z_a-z",
  "\\W": `\\x00-/:-@\\[-\\^\`{-${LAST}`,
  "\\s": SPACES,
  "\\S": "\\x00-\\x08\\x0e-\\x1f!-\\x9f\\xa1-\\u167f\\u1681-\\u1fff\\u200b-\\u2027\\u202a-\\u202e\\u2030-\\u205e" +
    `\\u2060-\\u2fff\\u3001-\\ufefe\\uff00-${LAST}`,
};

const ESCAPE =
  /\\(?:[pPu]\{[^}]*\}|u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w|u\w{4}|x\w\w|c\w|k<[^>]*>|[1-9]\d*|.)/su.source;
const PART = new RegExp(`${ESCAPE}|\\[(?:\\\\.|[^\\]\\\\])*\\]|\\(\\?(?:<?[=!]|<[^>]*>|[a-z-]*:)|.`, "gsu");
const PART_OF_CLASS = new RegExp(`(${ESCAPE}|.)(?:-(${ESCAPE}|.))?`, "gsu");

/** Lookaround, backreferences and `\B`, which Pydantic's own engine lacks. */
const NEEDS_RE = /^(?:\(\?<?[=!]|\\[1-9kB])/;

/**
 * An expression for `Field(pattern=...)` that matches what a JavaScript pattern matches. Pydantic's own engine takes linear
 * time, so `re` gets only the patterns that need it. Throws INVALID_ARGUMENT if neither can read the pattern.
 */
export function pydanticPattern(pattern: string): string {
  const parts = pattern.match(PART) ?? [];
  const needsRe = parts.some((part) => NEEDS_RE.test(part));
  const lacks = (what: string): never => refuse(`Python cannot read the pattern /${pattern}/: it has ${what}`);
  if (parts.some((part) => /^\(\?[a-z-]+:/.test(part))) lacks("a group with flags");
  if (hasVariableLookbehind(parts)) lacks("a lookbehind of varying length");
  const groups = parts.filter((part) => /^\((?:$|\?<[^=!])/.test(part));
  const character = (part: string): string => {
    if (/^\\[pP]/.test(part) && needsRe) lacks("\\p beside a lookaround or a backreference");
    if (/^\\u\{?0*d[89a-f]\w\w\}?$/i.test(part)) lacks("half of a surrogate pair");
    return CLASSES[part] ?? escaped(part);
  };
  const translated = parts.map((part) => {
    if (part === ".") return "[^\\n\\r\\u2028\\u2029]";
    if (part === "$") return needsRe ? "\\Z" : "$";
    if (part === "\\b") return needsRe ? part : "(?-u:\\b)";
    if (/^\(\?<[^=!]/.test(part)) return "(";
    if (/^\\[1-9k]/.test(part)) {
      const group = part[1] === "k" ? groups.indexOf(`(?${part.slice(2)}`) + 1 : Number(part.slice(1));
      // In JavaScript, a backreference to a group that did not participate matches the empty string.
      return `(?(${group})\\${group})`;
    }
    if (part.startsWith("[")) return bracketed(part, character);
    return part in CLASSES ? `[${CLASSES[part]}]` : character(part);
  }).join("");
  return needsRe ? `_re.compile(${literal(translated)}, _re.ASCII)` : literal(translated);
}

function bracketed(part: string, character: (part: string) => string): string {
  const isNegated = part.startsWith("[^");
  const content = part.slice(isNegated ? 2 : 1, -1);
  if (content === "") return `[${isNegated ? "" : "^"}\\x00-${LAST}]`;
  // Escape the characters that are special inside brackets in Rust and Python, but not in JavaScript.
  const member = (text: string): string =>
    text === "\\b" ? "\\x08" : /^[[&~|^-]$/.test(text) ? `\\${text}` : character(text);
  const members = content.replace(
    PART_OF_CLASS,
    (_, first: string, last?: string) => last === undefined ? member(first) : `${member(first)}-${member(last)}`,
  );
  return `[${isNegated ? "^" : ""}${members}]`;
}

/** Rewrites a JavaScript-only escape for the regex engines of Rust and Python. */
function escaped(part: string): string {
  const code = (point: number): string => `\\U${point.toString(16).padStart(8, "0")}`;
  if (part === "\\/") return "/";
  if (part === "\\0") return code(0);
  if (part.startsWith("\\c")) return code(part.charCodeAt(2) % 32);
  if (part.startsWith("\\u{")) return code(parseInt(part.slice(3), 16));
  return /^\\u\w{4}\\u/.test(part) ? code(JSON.parse(`"${part}"`).codePointAt(0)) : part;
}

function hasVariableLookbehind(parts: readonly string[]): boolean {
  const open: string[] = [];
  return parts.some((part) => {
    if (part.startsWith("(")) open.push(part);
    else if (part === ")") open.pop();
    return /^[*+?|{]$|^\\[1-9k]/.test(part) && open.some((group) => /^\(\?<[=!]/.test(group));
  });
}
