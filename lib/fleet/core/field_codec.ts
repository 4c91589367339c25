/** The fields that the bodies of records consist of. Every reader throws `MalformedError`. */
import { type ByteReader, type ByteWriter, CONTROLS, MalformedError, SERVICE_NAME } from "../../base/mod.ts";
import { type Lineage, NO_VERSION, type VersionId } from "./record_types.ts";

const WORD_BYTES_MAX = 128;
/** The most items that the one byte of a list's length can count. */
export const LIST_MAX = 255;
/** Stands for "none" or "never" in a field of four bytes. */
export const NONE_32 = 0xffff_ffff;
/** The maximum length of a host name. */
export const HOST_BYTES_MAX = 253;
const CONTROL_PATTERN = new RegExp(`[${CONTROLS}]`, "gu");
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

/** Writes the fields with which code and size records begin. */
export function writeLineage(writer: ByteWriter, { id, parent, generation }: Lineage): void {
  writer.hex(id).hex(parent).uint32(generation);
}

/** Reads what `writeLineage` wrote. */
export function readLineage(reader: ByteReader): Lineage {
  return {
    id: reader.hex(8, "the id"),
    parent: reader.hex(8, "the parent"),
    generation: reader.uint32("the generation"),
  };
}

/**
 * Reads an optional id at the end of a record's body. Returns `NO_VERSION` if an earlier version of Cell omitted it.
 */
export function readAppendedId(reader: ByteReader): VersionId {
  return reader.left < 8 ? NO_VERSION : reader.hex(8, "the id of the moves");
}

/** Packs up to eight flags into a byte, the first into the lowest bit. */
export function bitsOf(flags: readonly boolean[]): number {
  return flags.reduce((bits, isSet, index) => bits | (Number(isSet) << index), 0);
}

/** Reads a byte of flags, and ignores the bits beyond `names`. */
export function readFlags<Name extends string>(reader: ByteReader, names: readonly Name[]): Record<Name, boolean> {
  const bits = reader.uint8("the flags");
  return Object.fromEntries(names.map((name, index) => [name, (bits >> index & 1) === 1])) as Record<Name, boolean>;
}

/** Reads a byte that is an index into `choices`. */
export function readChoice<T>(reader: ByteReader, choices: readonly T[], what: string): T {
  const choice = choices[reader.uint8(what)];
  if (choice === undefined) throw new MalformedError(`${what} is unknown`);
  return choice;
}

/** Reads a count of one byte, and then as many items. */
export function readList<T>(reader: ByteReader, countMax: number, read: () => T): T[] {
  const length = reader.uint8("the length of a list");
  if (length > countMax) throw new MalformedError(`a list has ${length} items, expected at most ${countMax}`);
  return Array.from({ length }, read);
}

/** Writes a list of words. */
export function writeWords(writer: ByteWriter, words: readonly string[]): void {
  writer.uint8(words.length);
  for (const word of words) writer.ascii(word);
}

/** Reads a word: a length of one byte, and printable ASCII. */
export function readWord(reader: ByteReader): string {
  return reader.ascii(WORD_BYTES_MAX, "a word");
}

/** Writes up to 255 bytes after their length. */
export function writeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.uint8(bytes.length).raw(bytes);
}

/** Reads what `writeBytes` wrote, without copying it. */
export function readBytes(reader: ByteReader, bytesMax: number): Uint8Array {
  const length = reader.uint8("a length");
  if (length > bytesMax) throw new MalformedError(`a field has ${length} bytes, expected at most ${bytesMax}`);
  return reader.view(length, "a field");
}

/**
 * Writes a text, truncated at a character boundary. Control characters become spaces first, so the text reads back as
 * written.
 */
export function writeText(writer: ByteWriter, text: string, bytesMax: number): void {
  const bytes = new Uint8Array(bytesMax);
  const { written } = ENCODER.encodeInto(printable(text), bytes);
  writer.uint16(written).raw(bytes.subarray(0, written));
}

/** Reads what `writeText` wrote. */
export function readText(reader: ByteReader): string {
  return printable(DECODER.decode(reader.view(reader.uint16("the length of a text"), "a text")));
}

/**
 * Replaces control characters other than newline with spaces, because the text is shown in terminals on other nodes.
 */
function printable(text: string): string {
  return text.replace(CONTROL_PATTERN, (control) => (control === "\n" ? control : " "));
}

/** Checks the name of a service in a record's body, because the agent builds paths from such names. */
export function serviceName(word: string): string {
  if (!SERVICE_NAME.test(word)) throw new MalformedError("a record has no valid name of a service");
  return word;
}
