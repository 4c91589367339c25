import type { Checked } from "./tables.ts";

/** The length of a checksum in hexadecimal digits (64 bits). It detects corruption, not tampering. */
const LENGTH = 16;

/** The error for a corrupt row. */
export class DamagedRow extends Error {}

/** A row with its checksum. */
export function withChecksum<Row extends object>(table: string, row: Row): Checked<Row> {
  return { ...row, checksum: checksumOf(table, row) };
}

/** Verifies a row's checksum, and returns the row without it. Throws DamagedRow on a mismatch. */
export function verified<Row extends object>(table: string, stored: Checked<Row>): Row {
  const { checksum, ...row } = stored;
  if (checksumOf(table, row) === checksum) return row as unknown as Row;
  throw new DamagedRow(`a row of ${table} does not match its checksum`);
}

function checksumOf(table: string, row: object): string {
  // Encode -0 separately, because JSON would hide a flipped sign bit of 0.
  const values = Object.entries(row).map(([name, value]) => [name, Object.is(value, -0) ? "-0" : value])
    .sort(([a], [b]) => a < b ? -1 : 1);
  return new Bun.CryptoHasher("sha256").update(JSON.stringify([table, values])).digest("hex").slice(0, LENGTH);
}
