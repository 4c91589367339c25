import { CellError, isHiddenFromTemplates, MIB } from "../../base/mod.ts";
import { curlyQuotesTaken, inCurlyQuotes } from "./curly_quotes.ts";

/** The maximum length of an environment file. */
const FILE_LENGTH_MAX = 4 * MIB;

/** Matches the text allowed after a value's closing quote: whitespace and a comment. */
const NOTHING_MORE = /^\s*(?:#.*)?$/;

const ESCAPES: { readonly [letter: string]: string } = {
  n: "\n",
  r: "\r",
  t: "\t",
  '"': '"',
  "\\": "\\",
  $: "$",
};

/**
 * Parses an environment file, and returns its variables in order. Lines are `NAME=VALUE` or `export NAME=VALUE`; empty
 * lines and lines that begin with # are skipped.
 *
 * An unquoted value ends at ` #` or at the end of the line. A single-quoted value is literal, and a double-quoted value
 * supports \n \r \t \" \\ \$. Both may span lines. Curly quotes work within one line, with a warning. Nothing is
 * expanded, and a `${` that other programs would expand gets a warning. Throws INVALID_ARGUMENT with the line number.
 */
export function parseEnvFile(
  text: string,
  fileName: string,
  nameProblem: (name: string) => string | undefined,
  warn: (line: string) => void,
): [name: string, value: string][] {
  if (text.length > FILE_LENGTH_MAX) {
    throw new CellError("INVALID_ARGUMENT", `${fileName}: expected at most ${FILE_LENGTH_MAX} characters`);
  }
  // Old programs of Macs end lines with a carriage return alone.
  const lines = text.replace(/^\uFEFF/, "").replaceAll(text.includes("\n") ? "\r\n" : "\r", "\n");
  return new EnvFileParser(lines, fileName, nameProblem, warn).parse();
}

class EnvFileParser {
  readonly #variables: [name: string, value: string][] = [];
  #offset = 0;

  constructor(
    private readonly text: string,
    private readonly fileName: string,
    private readonly nameProblem: (name: string) => string | undefined,
    private readonly warn: (line: string) => void,
  ) {}

  parse(): [name: string, value: string][] {
    while (this.#offset < this.text.length) {
      const start = this.#offset;
      const line = this.text.slice(start, this.#lineEnd());
      if (/^\s*(?:#|$)/.test(line)) this.#offset = start + line.length + 1;
      else {
        const [name, value] = this.#assignment(line);
        if (value.includes("${")) this.#warnOfReference(name, start);
        this.#variables.push([name, value]);
      }
    }
    return this.#variables;
  }

  /** Warns of the assignment that was just read, unless its single quotes or a backslash ask for a literal `${`. */
  #warnOfReference(name: string, start: number): void {
    const written = this.text.slice(this.text.indexOf("=", start) + 1, this.#offset).trimStart();
    if (written.startsWith("'") || (written.startsWith('"') && !/(?<!\\)\$\{/.test(written))) return;
    const hidden = written.match(/(?<=\$\{)\w+/g)?.find(isHiddenFromTemplates);
    const advice = hidden === undefined
      ? `To have it filled in, remove the line, and write ${name} = { template = "..." } below [cell.env]`
      : `A template cannot have ${hidden} either. Write the value out, or have the program read ${hidden}`;
    this.warn(`${this.#placeOf(start)}: the value of ${name} has a \${, which stays as it is. ${advice}`);
  }

  #assignment(line: string): [name: string, value: string] {
    const start = this.#offset;
    const equals = line.indexOf("=");
    const name = line.slice(0, equals === -1 ? undefined : equals).trim().replace(/^export\s+/, "");
    // A line without "=" is often the rest of a secret: it is not shown.
    if (equals === -1) throw this.#refused(start, 'expected NAME=VALUE, found no "="');
    const problem = this.nameProblem(name);
    if (problem !== undefined) throw this.#refused(start, problem);
    const [spaces = ""] = /^[ \t]*/.exec(line.slice(equals + 1)) ?? [];
    this.#offset = start + equals + 1 + spaces.length;
    const quote = this.text[this.#offset];
    if (quote === "'" || quote === '"') return [name, this.#quoted(name, quote)];
    this.#offset = start + line.length + 1;
    const text = line.slice(equals + 1 + spaces.length);
    // Programs disagree on whether this is a value, such as a colour, or a comment.
    if (spaces === "" && text.startsWith("#")) {
      this.warn(
        `${this.#placeOf(start)}: ${name} is empty, because # begins a comment. Write ${name}='#...' to keep it`,
      );
    }
    const curly = inCurlyQuotes(text);
    if (curly === undefined || !NOTHING_MORE.test(curly.rest)) {
      return [name, text.replace(/(?:^|[ \t])#.*$/, "").trimEnd()];
    }
    this.warn(curlyQuotesTaken(this.#placeOf(start), name));
    return [name, curly.value];
  }

  #quoted(name: string, quote: string): string {
    const start = this.#offset++;
    let value = "";
    for (;; this.#offset++) {
      const character = this.text[this.#offset];
      if (character === undefined) throw this.#refused(start, `the value of ${name} has no closing ${quote}`);
      if (character === quote) break;
      if (character !== "\\" || quote === "'") {
        value += character;
        continue;
      }
      const escaped = this.text[this.#offset + 1];
      const meaning = escaped === undefined ? undefined : ESCAPES[escaped];
      value += meaning ?? character;
      if (meaning !== undefined) this.#offset++;
    }
    const closing = ++this.#offset;
    const end = this.#lineEnd();
    const rest = this.text.slice(closing, end);
    if (!NOTHING_MORE.test(rest)) {
      const how = quote === '"' ? 'and write \\" for a " in it' : "where a ' needs no escape";
      throw this.#refused(closing, `something follows the closing ${quote} of ${name}. Put the value in "...", ${how}`);
    }
    this.#offset = end + 1;
    return value;
  }

  #lineEnd(): number {
    const end = this.text.indexOf("\n", this.#offset);
    return end === -1 ? this.text.length : end;
  }

  #refused(offset: number, why: string): CellError {
    return new CellError("INVALID_ARGUMENT", `${this.#placeOf(offset)}: ${why}`);
  }

  #placeOf(offset: number): string {
    return `${this.fileName}:${this.text.slice(0, offset).split("\n").length}`;
  }
}
