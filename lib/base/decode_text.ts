import { CellError } from "./errors.ts";

/** The byte-order marks and the encodings that they indicate. */
const MARKS: readonly (readonly [mark: readonly number[], encoding: TextEncoding])[] = [
  [[0xef, 0xbb, 0xbf], "utf-8"],
  [[0xff, 0xfe], "utf-16le"],
  [[0xfe, 0xff], "utf-16be"],
];
const LINE_FEED = 10;
const REPLACEMENT = "\uFFFD";

/** The encodings that `decodeText` supports. */
export type TextEncoding = "utf-8" | "utf-16le" | "utf-16be";

/**
 * Decodes a text file in UTF-8 or UTF-16, with or without a byte-order mark. For any other encoding, throws
 * INVALID_ARGUMENT with a message that begins with `name` and gives the line, the invalid byte and advice.
 */
export function decodeText(bytes: Uint8Array, name: string): string {
  const encoding = textEncodingOf(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const why = encoding === "utf-8" ? firstProblem(bytes) : ": it begins as UTF-16, but the rest is not valid UTF-16";
    throw new CellError("INVALID_ARGUMENT", `${name}${why}`);
  }
}

/** Detects the encoding of a text from its first bytes. Two bytes are enough. */
export function textEncodingOf([first, second, third]: Uint8Array): TextEncoding {
  const marked = MARKS.find(([[one, two, three]]) => first === one && second === two && (three ?? third) === third);
  if (marked !== undefined) return marked[1];
  // Without a byte-order mark, use the first character: it contains a zero byte in UTF-16, but not in UTF-8.
  if (first === undefined || second === undefined || (first === 0) === (second === 0)) return "utf-8";
  return second === 0 ? "utf-16le" : "utf-16be";
}

/** Returns an error message that names the first invalid UTF-8 byte of a line and explains how to fix the file. */
export function wrongByte(line: Uint8Array): string {
  const byte = line[validLength(line)]!;
  const letter = new TextDecoder("windows-1252").decode(Uint8Array.of(byte));
  const hex = `0x${byte.toString(16).toUpperCase()}`;
  return `the byte ${hex} is not UTF-8. In Windows-1252 (ANSI) it is "${letter}". Save the text as UTF-8`;
}

function firstProblem(bytes: Uint8Array): string {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  for (let start = 0, line = 1;; line++) {
    const feed = bytes.indexOf(LINE_FEED, start);
    const text = bytes.subarray(start, feed === -1 ? undefined : feed);
    try {
      decoder.decode(text);
    } catch {
      return `:${line}: ${wrongByte(text)}`;
    }
    start = feed + 1;
  }
}

/** Returns the number of bytes before the first invalid one. */
function validLength(line: Uint8Array): number {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(line);
  // The decoder replaces invalid bytes with U+FFFD. Encoding the text before that character gives its byte offset.
  for (let at = text.indexOf(REPLACEMENT);; at = text.indexOf(REPLACEMENT, at + 1)) {
    const length = new TextEncoder().encode(text.slice(0, at)).length;
    const isWritten = line[length] === 0xef && line[length + 1] === 0xbf && line[length + 2] === 0xbd;
    if (!isWritten) return length;
  }
}
