/** Records SQLite's schema cookies at each change of release, so that a rollback can warn of later migrations. */
import { join } from "node:path";
import { CellError, MS, orElse, SECOND } from "../../base/mod.ts";
import { jsonIfReadable, replaceFile } from "../../host/sys/mod.ts";
import { blockBytesOf, openToRead } from "../changes/mod.ts";
import { bytesAt, findDatabases } from "./find_databases.ts";
import type { CopyFolders } from "./replace_folder.ts";

const NOTES_FILE = "schemas.json";
const NOTES_MAX = 16;
/**
 * The time limit of the search for databases, which blocks the agent. With very many databases, only the first are
 * checked.
 */
const SEARCH_MS_MAX = 100 * MS;
/** The time limit for one write-ahead log, which may have gigabytes. Its database then counts as unread. */
const LOG_MS_MAX = 1 * SECOND;
/**
 * The offset of the schema cookie in a database, and the header sizes of a write-ahead log and of its frames. See
 * https://sqlite.org/fileformat.html
 */
const COOKIE_AT = 40;
const LOG_HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;

interface Schemas {
  readonly cookies: [string, number][];
  /** The databases whose log took too long to read. Cell 0.2.0 does not record them. */
  readonly unread?: readonly string[];
}

interface Notes {
  /** The release number and the data's ownership epoch when a worker of the service last started on this node. */
  readonly release: number;
  readonly epoch: number;
  readonly ends: readonly (Schemas & { readonly release: number; readonly atMs: number })[];
}

/** Records the schema cookies if the release has changed. Call it before a worker starts. */
export function noteReleaseStart({ folder, metaFolder }: CopyFolders, release: number, epoch: number): void {
  const last = jsonIfReadable(join(metaFolder, NOTES_FILE), (notes: Notes) => notes);
  if (last?.release === release && last.epoch === epoch) return;
  const ends = last?.ends.filter((end) => end.release !== release) ?? [];
  // Record the cookies only if the data has not changed owner. Otherwise the new release may already have migrated it
  // on another node.
  if (last?.epoch === epoch) ends.push({ release: last.release, atMs: Date.now(), ...readSchemas(folder) });
  replaceFile(join(metaFolder, NOTES_FILE), JSON.stringify({ release, epoch, ends: ends.slice(-NOTES_MAX) }));
}

/**
 * Returns the databases whose schema has changed since a release ended. Null if the release did not end on this node.
 * Throws FAILED_PRECONDITION if it finds none, but could not compare a database.
 */
export function schemaChangesSince(
  { folder, metaFolder }: CopyFolders,
  release: number,
): { endedAt: Date; databases: string[] } | null {
  const notes = jsonIfReadable(join(metaFolder, NOTES_FILE), (stored: Notes) => stored);
  const end = notes?.ends.find((one) => one.release === release);
  if (end === undefined) return null;
  const { cookies, unread } = readSchemas(folder);
  const now = new Map(cookies);
  const changed = end.cookies.filter(([path, cookie]) => (now.get(path) ?? cookie) !== cookie);
  const unknown = end.unread?.[0] ?? end.cookies.find(([path]) => unread.includes(path))?.[0];
  if (changed.length === 0 && unknown !== undefined) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `the write-ahead log of ${unknown.toWellFormed()} took too long to read`,
    );
  }
  return { endedAt: new Date(end.atMs), databases: changed.map(([path]) => path.toWellFormed()).sort() };
}

function readSchemas(folder: string): Required<Schemas> {
  const cookies: [string, number][] = [];
  const unread: string[] = [];
  for (const { path, header } of findDatabases(folder, performance.now() + SEARCH_MS_MAX)) {
    const logged = orElse(() => loggedCookie(`${folder}/${path}-wal`, blockBytesOf(header)), undefined);
    if (logged === "too long") unread.push(path);
    else cookies.push([path, logged ?? header.readUInt32BE(COOKIE_AT)]);
  }
  return { cookies, unread };
}

/** Returns the schema cookie from the last committed version of page 1 in a write-ahead log. */
function loggedCookie(path: string, pageBytes: number): number | "too long" | undefined {
  const untilMs = performance.now() + LOG_MS_MAX;
  using log = openToRead(path);
  const salts = bytesAt(log.fd, 16, 8);
  for (let offset = LOG_HEADER_BYTES, latest, committed;; offset += FRAME_HEADER_BYTES + pageBytes) {
    const frame = bytesAt(log.fd, offset, FRAME_HEADER_BYTES + COOKIE_AT + 4);
    const page = frame.readUInt32BE(0);
    const isCommit = frame.readUInt32BE(4) !== 0;
    if (page === 0 || !salts.equals(frame.subarray(8, 16))) return committed;
    if (performance.now() > untilMs) return "too long";
    if (page === 1) latest = frame.readUInt32BE(FRAME_HEADER_BYTES + COOKIE_AT);
    if (isCommit) committed = latest;
  }
}
