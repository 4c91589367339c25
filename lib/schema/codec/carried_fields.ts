/**
 * The fields of a record that the caller's types lack, because a newer release of the service has added them.
 *
 * A caller that saves `{ ...user, name }` would erase them. So the decoder of a result keeps their bytes under a symbol,
 * which a spread and `Object.assign` copy, and which JSON, `Object.keys` and every other codec ignore. Only the encoder
 * of arguments for the same service writes them again.
 *
 * Turned down: ordinary properties, which would reach logs, visitors and values of the type `unknown`; and a WeakMap
 * from the record, which a spread loses.
 */
import type { GrowableBuffer } from "../../base/mod.ts";
import { copyBytes, grow } from "./byte_buffer_operations.ts";
import { Cursor } from "./cursor.ts";
import { textLength } from "./length_headers.ts";
import { type KeyTable, UNKNOWN_KEY } from "./property_key_table.ts";
import { skip } from "./skip_value.ts";

/** The key of a record's `CarriedFields`. It is registered, because each generated client has its own copy of this code. */
export const CARRIED = Symbol.for("cell.carried");

/** Entries of a MessagePack map, each as its key and its value. */
export type Entries = readonly Uint8Array[];

/** The unknown fields of one record. They are private, so that neither a log nor a deep comparison sees them. */
export class CarriedFields {
  readonly #service: string;
  readonly #bytes: Uint8Array;

  /** Copies the entries out of a message. `ranges` holds the start and the end of each run of them, in turn. */
  constructor(service: string, message: Uint8Array, ranges: readonly number[]) {
    const runs: Uint8Array[] = [];
    for (let at = 0; at < ranges.length; at += 2) runs.push(copyBytes(message, ranges[at]!, ranges[at + 1]!));
    this.#service = service;
    this.#bytes = runs.length === 1 ? runs[0]! : Buffer.concat(runs);
  }

  /** The text that `console.log` prints for these fields. */
  [Symbol.for("nodejs.util.inspect.custom")](): string {
    return "(fields of a newer release)";
  }

  /**
   * Returns the entries to send to `service`; none for any but their sender. The `declared` properties of the argument's
   * type are left out, since the caller decides about those.
   */
  entriesFor(service: string, declared: KeyTable): Entries {
    // A library's deep copy has the class, but not its private fields.
    if (!(#service in this) || this.#service !== service) return [];
    const bytes = this.#bytes;
    const cursor = new Cursor();
    cursor.start(bytes, 0, bytes.length);
    const entries: Uint8Array[] = [];
    while (cursor.position < bytes.length) {
      const start = cursor.position;
      const keyBytes = textLength(cursor, bytes[cursor.position++]!);
      const keyStart = cursor.position;
      cursor.position += keyBytes;
      // The sender may have changed the bytes in shared memory between their check and their copy.
      if (keyBytes < 0 || skip(cursor) < 0) break;
      if (declared.find(bytes, keyStart, keyBytes, 0) === UNKNOWN_KEY) {
        entries.push(bytes.subarray(start, cursor.position));
      }
    }
    return entries;
  }
}

/** Adds an entry's place to the `ranges` of a record. Neighbours share a range, so a message cannot make the list long. */
export function addRange(ranges: number[] | undefined, start: number, end: number): number[] {
  if (ranges === undefined) return [start, end];
  if (ranges.at(-1) === start) ranges[ranges.length - 1] = end;
  else ranges.push(start, end);
  return ranges;
}

/** Writes entries at `position`, and returns the position after them. */
export function writeEntries(writer: GrowableBuffer, position: number, entries: Entries): number {
  let end = position;
  for (const entry of entries) {
    if (end + entry.length > writer.bytes.length) grow(writer, end, entry.length);
    writer.bytes.set(entry, end);
    end += entry.length;
  }
  return end;
}
