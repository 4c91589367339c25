import { CellError, MIB } from "../../lib/base/mod.ts";
import { parseJson } from "../../lib/schema/json/mod.ts";
import { type InputLine, stdinLines } from "./stdin_lines.ts";

/** No message is longer, so no value has to be. */
const VALUE_LENGTH_MAX = 64 * MIB;

/** A value that stands on stdin. */
export interface InputValue {
  /** The line on which it begins. */
  readonly line: number;
  readonly value: unknown;
}

/** The JSON values of stdin as they arrive: one on each line, or over several lines, as people and tools indent them. */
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

/** A value of which some lines have come. */
class OpenValue {
  readonly #texts: string[] = [];
  #length = 0;
  #depth = 0;
  /** The last character that was no blank. */
  #last = "";

  constructor(readonly line: number) {}

  /** The value, if the line completes it. Throws INVALID_ARGUMENT as soon as no further line could. */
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
      // Most values stand on one line, and need not be looked at twice.
      try {
        return { json: this.#parse() };
      } catch (error) {
        if (!this.#follow(text)) throw error;
        return undefined;
      }
    }
    return this.#follow(text) ? undefined : { json: this.#parse() };
  }

  /** Throws what is wrong with the lines that have come. */
  refuse(): never {
    this.#parse();
    throw new Error("a value was refused that is whole");
  }

  #parse(): unknown {
    return parseJson(this.#texts.join("\n"), `stdin, line ${this.line}`);
  }

  /** Counts the brackets of a line; whether some are open after it. A string ends on its line. */
  #follow(text: string): boolean {
    let isString = false;
    // By hand: regular expressions give up on long strings, and say nothing.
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
