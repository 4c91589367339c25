import { CellError, MIB } from "../../lib/base/mod.ts";
import { parseJson } from "../../lib/schema/json/mod.ts";
import { type InputLine, stdinLines } from "./stdin_lines.ts";

/** The maximum length of a value, which matches the limit for RPC messages. */
const VALUE_LENGTH_MAX = 64 * MIB;

/** A JSON value read from stdin. */
export interface InputValue {
  /** The number of the line on which the value begins. */
  readonly line: number;
  readonly value: unknown;
}

/** Yields the JSON values of stdin as they arrive. A value may be on one line, or pretty-printed over several. */
export async function* stdinJson(
  lines: AsyncIterable<InputLine> = stdinLines(),
): AsyncGenerator<InputValue, void, void> {
  let open: OpenValue | undefined;
  for await (const line of lines) {
    open ??= new OpenValue(line.number);
    const value = open.add(line.text);
    if (value === undefined) continue;
    yield { line: open.line, value: value.json };
    open = undefined;
  }
  open?.refuse();
}

/** A JSON value that has been read in part. */
class OpenValue {
  readonly #texts: string[] = [];
  #length = 0;
  #depth = 0;
  /** The last non-whitespace character. */
  #last = "";

  constructor(readonly line: number) {}

  /**
   * Adds a line, and returns the value if it is now complete. Throws INVALID_ARGUMENT as soon as the text cannot become
   * valid.
   */
  add(text: string): { json: unknown } | undefined {
    const goesOn = this.#texts.length > 0;
    if (goesOn && !"[{,:".includes(this.#last) && !"]},:".includes(text[0]!)) this.refuse();
    this.#texts.push(text);
    this.#length += text.length;
    if (this.#length > VALUE_LENGTH_MAX) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `stdin, line ${this.line}: expected at most ${VALUE_LENGTH_MAX} characters`,
      );
    }
    if (!goesOn) {
      // Most values fit on one line, so try to parse before counting brackets.
      try {
        return { json: this.#parse() };
      } catch (error) {
        if (!this.#follow(text)) throw error;
        return undefined;
      }
    }
    return this.#follow(text) ? undefined : { json: this.#parse() };
  }

  /** Throws the parse error of the lines read so far. */
  refuse(): never {
    this.#parse();
    throw new Error("a complete JSON value could not be parsed");
  }

  #parse(): unknown {
    return parseJson(this.#texts.join("\n"), `stdin, line ${this.line}`);
  }

  /** Counts a line's brackets, and returns whether any remain open. Strings cannot span lines. */
  #follow(text: string): boolean {
    let isString = false;
    // Scan manually, because regular expressions fail silently on long strings.
    for (let at = 0; at < text.length; at++) {
      const letter = text[at]!;
      if (letter === '"') isString = !isString;
      else if (isString) at += letter === "\\" ? 1 : 0;
      else if (letter === "[" || letter === "{") this.#depth++;
      else if (letter === "]" || letter === "}") this.#depth--;
    }
    if (isString) return false;
    this.#last = text.at(-1)!;
    return this.#depth > 0;
  }
}
