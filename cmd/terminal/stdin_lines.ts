import { CellError, decodeText, markedEncoding, MIB } from "../../lib/base/mod.ts";

/** The maximum size of a line, which matches the limit for RPC messages. */
const LINE_BYTES_MAX = 64 * MIB;
const LINE_FEED = 10;

/** One line of stdin that is not blank. */
export interface InputLine {
  /** The line number, starting at 1 and counting blank lines. */
  number: number;
  text: string;
}

/** Yields the lines of stdin as they arrive, decoded like `decodeText`. Ending the iteration stops the reading. */
export async function* stdinLines(
  input: AsyncIterable<Uint8Array> = Bun.stdin.stream(),
): AsyncGenerator<InputLine, void, void> {
  let parts: Uint8Array[] = [];
  let pendingBytes = 0;
  let number = 0;
  const finishLine = (): InputLine => {
    number++;
    const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
    parts = [];
    pendingBytes = 0;
    return { number, text: decodeText(bytes, `stdin, line ${number}`).trim() };
  };
  for await (const chunk of asUtf8(input)) {
    let start = 0;
    for (let end = chunk.indexOf(LINE_FEED); end !== -1; end = chunk.indexOf(LINE_FEED, start)) {
      parts.push(chunk.subarray(start, end));
      start = end + 1;
      const line = finishLine();
      if (line.text !== "") yield line;
    }
    // Copy the bytes, because the chunk's memory may be reused.
    if (start < chunk.length) parts.push(chunk.slice(start));
    pendingBytes += chunk.length - start;
    if (pendingBytes > LINE_BYTES_MAX) {
      throw new CellError("INVALID_ARGUMENT", `stdin, line ${number + 1}: expected at most ${LINE_BYTES_MAX} bytes`);
    }
  }
  if (parts.length > 0) {
    const line = finishLine();
    if (line.text !== "") yield line;
  }
}

/** Converts a chunk to UTF-8. A final call without a chunk checks that the text was not truncated. */
type Convert = (chunk?: Uint8Array) => Uint8Array;

async function* asUtf8(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  let beginning: Uint8Array = new Uint8Array();
  let convert: Convert | undefined;
  for await (const chunk of input) {
    if (convert !== undefined) {
      yield convert(chunk);
      continue;
    }
    beginning = beginning.length === 0 ? chunk : Buffer.concat([beginning, chunk]);
    if (beginning.length < 2) continue;
    convert = converterFrom(beginning);
    yield convert(beginning);
  }
  if (convert !== undefined) convert();
  else if (beginning.length > 0) yield beginning;
}

function converterFrom(beginning: Uint8Array): Convert {
  const encoding = markedEncoding(beginning);
  if (encoding === "utf-8") return (chunk = new Uint8Array()) => chunk;
  const decoder = new TextDecoder(encoding, { fatal: true });
  const encoder = new TextEncoder();
  return (chunk) => {
    try {
      return encoder.encode(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch {
      throw new CellError("INVALID_ARGUMENT", "stdin: it begins as UTF-16, but the rest is not valid UTF-16");
    }
  };
}
