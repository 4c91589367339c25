/**
 * The files of the archive. `logs/archive/web@1/` has the rotated lines of one log as zstd files, which `zstdcat *.zst` prints
 * in their order. A file's name is all the index there is: `NUMBER-FIRST-LAST-END-FINGERPRINT.v1.zst`.
 *
 * A piece that is removed stays as an empty file that ends in `.removed`, so that a reader knows that lines are gone.
 * Making that file needs no room on a full disk.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { KIB, tolerating } from "../../base/mod.ts";
import { archiveFolder } from "./log_paths.ts";

const NAME = /^(\d{9})-(\d+)-(\d+)-(\d+)-([0-9a-f]+)\.v1\.zst(\.removed)?$/;
/** The suffix of a removed piece. */
export const REMOVED = ".removed";
const FINGERPRINTED_BYTES = 4 * KIB;

/** One file of the archive. */
export interface Piece {
  readonly path: string;
  /** Counts the pieces of a log. Times cannot order them, because the clock may have jumped. */
  readonly number: number;
  /** The earliest and the latest time of its lines. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** Where it ends in the file that it was taken from, and that file's `fingerprintOf` up to there. */
  readonly endBytes: number;
  readonly fingerprint: string;
  readonly isRemoved: boolean;
}

/** Reads up to `length` bytes of a file. */
export type ReadAt = (position: number, length: number) => Uint8Array | undefined;

/** Returns the pieces of a log, oldest first. */
export function piecesOf(log: string): Piece[] {
  const folder = archiveFolder(log);
  return (tolerating(["ENOENT"], () => readdirSync(folder)) ?? []).sort().flatMap((name) => {
    const [, number, firstMs, lastMs, endBytes, fingerprint, removed] = NAME.exec(name) ?? [];
    if (fingerprint === undefined) return [];
    const times = { firstMs: Number(firstMs), lastMs: Number(lastMs) };
    const source = { endBytes: Number(endBytes), fingerprint };
    return { path: `${folder}/${name}`, number: Number(number), ...times, ...source, isRemoved: removed !== undefined };
  });
}

/** Returns a new piece of a log, with the path that its facts give it. */
export function newPiece(log: string, facts: Omit<Piece, "path" | "isRemoved">): Piece {
  const { number, firstMs, lastMs, endBytes, fingerprint } = facts;
  const name = `${String(number).padStart(9, "0")}-${firstMs}-${lastMs}-${endBytes}-${fingerprint}.v1.zst`;
  return { ...facts, path: join(archiveFolder(log), name), isRemoved: false };
}

/** Identifies the first `endBytes` of a log file by their two ends. An inode cannot, since a sandbox rotates by copying. */
export function fingerprintOf(read: ReadAt, endBytes: number): string {
  const length = Math.min(FINGERPRINTED_BYTES, endBytes);
  const ends = [0, endBytes - length].flatMap((position) => read(position, length) ?? []);
  return Bun.hash.xxHash3(Buffer.concat(ends)).toString(16);
}

/** Returns how much of a log file's beginning the archive has, given the log's newest piece. */
export function archivedBytes(read: ReadAt, newest: Piece | undefined): number {
  return newest !== undefined && fingerprintOf(read, newest.endBytes) === newest.fingerprint ? newest.endBytes : 0;
}
