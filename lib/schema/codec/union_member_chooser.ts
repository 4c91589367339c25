import { type Choice, type Decision, type Finding, Row, rowOfPart, type Test } from "../unions/mod.ts";
import type { Cursor } from "./cursor.ts";
import { arrayCount, mapCount, textLength } from "./length_headers.ts";
import { KeyTable } from "./property_key_table.ts";
import { skip } from "./skip_value.ts";
import { readLiteral } from "./unknown_codec.ts";

/**
 * Maps the first byte of a MessagePack value to its kind: its row in the table that selects a union's member. Literals
 * are not distinguished.
 */
const ROWS = Uint8Array.from({ length: 256 }, (_, lead) => {
  if (lead === 0xc0) return Row.nil;
  if (lead === 0xc2) return Row.false;
  if (lead === 0xc3) return Row.true;
  if (lead === 0xcf || lead === 0xd3) return Row.bigint;
  if (lead < 0x80 || lead >= 0xe0 || (lead >= 0xca && lead <= 0xd2)) return Row.number;
  if (lead < 0x90 || lead === 0xde || lead === 0xdf) return Row.map;
  if (lead < 0xa0 || lead === 0xdc || lead === 0xdd) return Row.list;
  if (lead < 0xc0 || (lead >= 0xd9 && lead <= 0xdb)) return Row.string;
  return lead >= 0xc4 && lead <= 0xc6 ? Row.bytes : Row.date;
});

/**
 * Returns the decision row of the value at the cursor, without moving it. Past the end of the message it is `absent`.
 */
function rowAt(cursor: Cursor, test: Test): number {
  const row = ROWS[cursor.bytes[cursor.position]!] ?? Row.absent;
  if (test.literals.size === 0 || (row !== Row.string && row !== Row.number)) return row;
  const { position } = cursor;
  const literal = readLiteral(cursor);
  cursor.position = position;
  return literal === undefined ? row : rowOfPart(test, literal);
}

/** Skips a value. Returns false if there is none, or if the message's scan budget is used up. */
function pass(cursor: Cursor): boolean {
  const passed = skip(cursor);
  cursor.scansLeft -= passed;
  return passed >= 0 && cursor.scansLeft >= 0;
}

/** Finds the member of a union that a map on the wire belongs to. */
export class MapChooser {
  private readonly keys: KeyTable;
  private readonly seen: Uint8Array;

  constructor(private readonly decision: Decision) {
    this.keys = new KeyTable(decision.tests.map((test) => String(test.at)));
    this.seen = new Uint8Array(decision.tests.length);
  }

  /** Chooses the members for the map at `start`, reading only as far as needed. Does not move the cursor. */
  choose(cursor: Cursor, start: number): Choice {
    const { decision: { tests }, seen } = this;
    const { position } = cursor;
    cursor.position = start + 1;
    seen.fill(0);
    let finding = this.look(cursor, mapCount(cursor, cursor.bytes[start]!));
    for (let index = 0; index < seen.length && !finding.isDecided; index++) {
      if (seen[index] === 0) finding = this.decision.see(finding, tests[index]!, Row.absent);
    }
    cursor.position = position;
    return finding.choice;
  }

  /** Reads a map's entries until further ones cannot change which union member is chosen. */
  private look(cursor: Cursor, entries: number): Finding {
    const { decision, keys, seen } = this;
    let finding = decision.start;
    let left = seen.length;
    let guess = 0;
    for (; entries > 0 && left > 0 && cursor.position < cursor.end; entries--) {
      const lead = cursor.bytes[cursor.position++]!;
      const count = textLength(cursor, lead);
      if (count < 0) {
        // A non-string key belongs to a Map, so skip the entry.
        cursor.position--;
        if (!pass(cursor) || !pass(cursor)) return finding;
        continue;
      }
      if (count > cursor.end - cursor.position) return finding;
      const index = keys.find(cursor.bytes, cursor.position, count, guess);
      cursor.position += count;
      if (index >= 0 && seen[index] === 0) {
        seen[index] = 1;
        left--;
        guess = index + 1;
        const test = decision.tests[index]!;
        finding = decision.see(finding, test, rowAt(cursor, test));
        if (finding.isDecided) return finding;
      }
      if (!pass(cursor)) return finding;
    }
    return finding;
  }
}

/** Finds the member of a union that an array on the wire belongs to. */
export class ListChooser {
  private readonly tests: readonly Test[];

  constructor(private readonly decision: Decision) {
    this.tests = decision.tests.toSorted((one, other) => Number(one.at) - Number(other.at));
  }

  /** Chooses the members for the array at `start`, reading only as far as needed. Does not move the cursor. */
  choose(cursor: Cursor, start: number): Choice {
    const { decision, tests } = this;
    const { position } = cursor;
    cursor.position = start + 1;
    const count = arrayCount(cursor, cursor.bytes[start]!);
    let finding = decision.start;
    let at = 0;
    for (const test of tests) {
      for (; at < Number(test.at) && at < count; at++) if (!pass(cursor)) break;
      finding = decision.see(finding, test, Number(test.at) < count ? rowAt(cursor, test) : Row.absent);
    }
    cursor.position = position;
    return finding.choice;
  }
}
