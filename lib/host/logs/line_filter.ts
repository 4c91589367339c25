import { withoutColors } from "../../base/mod.ts";
import { parseAccess } from "./access_line.ts";
import { isGapNote, type LogLine } from "./log_line.ts";

/** The maximum length of the text that a search looks for. */
export const SEARCHED_LENGTH_MAX = 1000;
/** Only this much of a text is looked for in the raw bytes, so that no text makes a block slow. */
const PROBE_BYTES_MAX = 32;
const ESCAPE = 0x1b;
/** Matches at least what `withoutColors` removes. */
const COLORS = String.raw`(?:\x1b(?:\(B|\[K|\[[\d;:]*m))*`;
const STREAM_NAMES = "stdout stderr system native";

/** The conditions on a line. A line's colours are no part of its text. */
export interface LineConditions {
  /** This exact text. */
  readonly grep?: string;
  /** Each of these words in any case, in its text, instance or stream. It must lack a word that follows a "-". */
  readonly words?: readonly string[];
  /** The id of this HTTP request. */
  readonly request?: string;
  /** An entry of an access log that took at least this long. */
  readonly slowerMs?: number;
}

/** Returns the offset of the next match in a block, from an offset on; -1 if there is none. */
type Finder = (from: number) => number;

/** Whether there is any condition. */
export function hasConditions({ grep, words = [], request, slowerMs }: LineConditions): boolean {
  return (grep ?? request ?? slowerMs ?? words[0]) !== undefined;
}

/** Tests lines. A search first looks in the raw bytes for candidates, which is far faster than parsing each line. */
export class LineFilter {
  readonly #wanted: string[] = [];
  readonly #unwanted: string[] = [];
  readonly #patterns = new Map<string, RegExp>();

  constructor(private readonly conditions: LineConditions) {
    for (const word of (conditions.words ?? []).map((one) => one.toLowerCase())) {
      if (!word.startsWith("-")) this.#wanted.push(word);
      else if (word !== "-") this.#unwanted.push(word.slice(1));
    }
  }

  passes(line: LogLine): boolean {
    const { instance, stream, text, request: own } = line;
    const { grep, request, slowerMs } = this.conditions;
    // Without this note, a user would take a search that finds nothing for proof that nothing was logged.
    if (isGapNote(line)) return request === undefined;
    if (request !== undefined && own !== request && !text.includes(request)) return false;
    if (grep !== undefined && !withoutColors(text).includes(grep)) return false;
    if (slowerMs !== undefined && (parseAccess(text)?.durationMs ?? -1) < slowerMs) return false;
    if (this.#wanted.length + this.#unwanted.length === 0) return true;
    const searched = `${instance} ${stream} ${withoutColors(text)}`.toLowerCase();
    const has = (word: string): boolean => searched.includes(word);
    return this.#wanted.every(has) && !this.#unwanted.some(has);
  }

  /** Returns a finder that stops in every line of `block` that may pass. */
  candidatesIn(block: Buffer, instance: string): Finder {
    const { grep, request, slowerMs } = this.conditions;
    if (request !== undefined) return (from) => block.indexOf(request, from);
    if (grep) {
      const probe = Buffer.from(grep).subarray(0, PROBE_BYTES_MAX);
      if (!block.includes(ESCAPE)) return (from) => block.indexOf(probe, from);
      return this.#finder(block, `text ${grep}`, () => acrossColors(probe, "g"));
    }
    if (slowerMs !== undefined) {
      const digits = String(Math.ceil(slowerMs)).length;
      return this.#finder(block, "duration", () => new RegExp(`${"\\d".repeat(digits)}ms "`, "g"));
    }
    // Only ASCII has the same bytes, apart from its case, in every line that has the word.
    const [word] = this.#wanted.flatMap((one) => one.match(/[!-~]+/g) ?? [])
      .filter((one) => !`${instance} ${STREAM_NAMES}`.toLowerCase().includes(one))
      .sort((one, other) => other.length - one.length).map((one) => one.slice(0, PROBE_BYTES_MAX));
    if (word === undefined) return (from) => from;
    if (block.includes(ESCAPE)) return this.#finder(block, `word ${word}`, () => acrossColors(Buffer.from(word), "gi"));
    return this.#finder(block, `plain ${word}`, () => new RegExp(RegExp.escape(word), "gi"));
  }

  #finder(block: Buffer, key: string, compile: () => RegExp): Finder {
    const pattern = this.#patterns.getOrInsertComputed(key, compile);
    const text = block.toString("latin1");
    return (from) => {
      pattern.lastIndex = from;
      return pattern.exec(text)?.index ?? -1;
    };
  }
}

/** Matches bytes that are read as Latin-1, with any colours between them. */
function acrossColors(bytes: Buffer, flags: string): RegExp {
  return new RegExp([...bytes].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join(COLORS), flags);
}
