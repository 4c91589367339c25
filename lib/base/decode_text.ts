import { CellError } from "./errors.ts";

const UTF8 = new TextDecoder("utf-8", { fatal: true });
const LINE_FEED = 10;
const ADVICE = "Save the text as UTF-8";

/** Returns the encoding that a byte-order mark in the first two bytes names, and otherwise UTF-8. */
export function markedEncoding([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}

/**
 * Decodes UTF-8, or UTF-16 with a byte-order mark, and drops the mark. Throws INVALID_ARGUMENT for any other bytes,
 * with a message that begins with `name`.
 */
export function decodeText(bytes: Uint8Array, name: string): string {
  const encoding = markedEncoding(bytes);
  let text: string;
  try {
    text = (encoding === "utf-8" ? UTF8 : new TextDecoder(encoding, { fatal: true })).decode(bytes);
  } catch {
    const why = encoding === "utf-8" ? wrongByte(bytes) : ": it begins as UTF-16, but the rest is not valid UTF-16";
    throw new CellError("INVALID_ARGUMENT", `${name}${why}. ${ADVICE}`);
  }
  // UTF-32, and UTF-16 without a mark, can pass the decoder. Their text then has a NUL beside each letter.
  if (!text.slice(0, 2).includes("\0")) return text;
  const why = "it has zero bytes, as UTF-32 and UTF-16 without a byte-order mark have";
  throw new CellError("INVALID_ARGUMENT", `${name}: ${why}. ${ADVICE}`);
}

/** Like `decodeText`, for a file that the runtime loads. The runtime would silently garble big-endian UTF-16. */
export function decodeSource(bytes: Uint8Array, name: string): string {
  if (markedEncoding(bytes) !== "utf-16be") return decodeText(bytes, name);
  throw new CellError(
    "INVALID_ARGUMENT",
    `${name}: it is in UTF-16 of a kind that the runtime does not read. ${ADVICE}`,
  );
}

/** Like `decodeText`, but invalid bytes become U+FFFD. It is for files in which only comments can have such bytes. */
export function decodeLossily(bytes: Uint8Array): string {
  return new TextDecoder(markedEncoding(bytes)).decode(bytes);
}

/** Names the first byte that is not UTF-8, after its line if the text has lines. */
function wrongByte(bytes: Uint8Array): string {
  const repaired = new TextEncoder().encode(new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes));
  // U+FFFD stands in for the wrong bytes, and begins with 0xEF.
  const at = repaired.lastIndexOf(0xef, repaired.findIndex((byte, index) => byte !== bytes[index]));
  const line = bytes.subarray(0, at).filter((byte) => byte === LINE_FEED).length + 1;
  return `${bytes.includes(LINE_FEED) ? `:${line}` : ""}: the byte 0x${
    bytes[at]!.toString(16).toUpperCase()
  } is not UTF-8`;
}
