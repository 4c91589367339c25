/** Records SQLite's schema cookies at each change of release, so that a rollback can warn of later migrations. */
import { join } from "node:path";
import { MS, orElse, SECOND } from "../../base/mod.ts";
import { jsonIfReadable, replaceFile } from "../../host/sys/mod.ts";
import { blockBytesOf } from "../changes/mod.ts";
import { bytesAt, findDatabases, openToRead } from "./find_databases.ts";
import type { CopyFolders } from "./replace_folder.ts";

const NOTES_FILE = "schemas.json";
const NOTES_MAX = 16;
/**
 * The time limit of the search for databases, which blocks the agent. With very many databases, only the first are
 * checked.
 */
const SEARCH_MS_MAX = 100 * MS;
/** The time limit for one write-ahead log, which may have gigabytes. Its database is left out afterwards. */
const LOG_MS_MAX = 1 * SECOND;
/**
 * The offset of the schema cookie in a database, and the header sizes of a write-ahead log and of its frames. See
 * https://sqlite.org/fileformat.html
 */
const [COOKIE_AT, LOG_HEADER_BYTES, FRAME_HEADER_BYTES] = [40, 32, 24];

interface Notes {
  /** The release number and the data's ownership epoch when a worker of the service last started on this node. */
  readonly release: number;
  readonly epoch: number;
  readonly ends: readonly { readonly release: number; readonly atMs: number; readonly cookies: [string, number][] }[];
}

/** Records the schema cookies if the release has changed. Call it before a worker starts. */
export function noteReleaseStart({ folder, metaFolder }: CopyFolders, release: number, epoch: number): void {
  const last = jsonIfReadable(join(metaFolder, NOTES_FILE), (notes: Notes) => notes);
  if (last?.release === release && last.epoch === epoch) return;
  const ends = last?.ends.filter((end) => end.release !== release) ?? [];
  // Record the cookies only if the data has not changed owner. Otherwise the new release may already have migrated it
  // on another node.
  if (last?.epoch === epoch) ends.push({ release: last.release, atMs: Date.now(), cookies: [...readCookies(folder)] });
  replaceFile(join(metaFolder, NOTES_FILE), JSON.stringify({ release, epoch, ends: ends.slice(-NOTES_MAX) }));
}

/**
 * Returns the databases whose schema has changed since a release ended. Null if the release did not end on this node.
 */
export function schemaChangesSince(
  { folder, metaFolder }: CopyFolders,
  release: number,
): { endedAt: Date; databases: string[] } | null {
  const end = (jsonIfReadable(join(metaFolder, NOTES_FILE), (notes: Notes) => notes))?.ends.find((one) =>
    one.release === release
  );
  if (end === undefined) return null;
  const now = readCookies(folder);
  const changed = end.cookies.filter(([path, cookie]) => (now.get(path) ?? cookie) !== cookie);
  return { endedAt: new Date(end.atMs), databases: changed.map(([path]) => path.toWellFormed()).sort() };
}

function readCookies(folder: string): Map<string, number> {
  return new Map(
    findDatabases(folder, performance.now() + SEARCH_MS_MAX).flatMap(({ path, header }): [string, number][] => {
      const logged = orElse(() => loggedCookie(`${folder}/${path}-wal`, blockBytesOf(header)), undefined);
      return logged === "too long" ? [] : [[path, logged ?? header.readUInt32BE(COOKIE_AT)]];
    }),
  );
}

/** Returns the schema cookie from the last committed version of page 1 in a write-ahead log. */
function loggedCookie(path: string, pageBytes: number): number | "too long" | undefined {
  const untilMs = performance.now() + LOG_MS_MAX;
  using log = openToRead(path);
  const salts = bytesAt(log.fd, 16, 8);
  for (let offset = LOG_HEADER_BYTES, latest, committed;; offset += FRAME_HEADER_BYTES + pageBytes) {
    const frame = bytesAt(log.fd, offset, FRAME_HEADER_BYTES + COOKIE_AT + 4);
    const [page, isCommit] = [frame.readUInt32BE(0), frame.readUInt32BE(4) !== 0];
    if (page === 0 || !salts.equals(frame.subarray(8, 16))) return committed;
    if (performance.now() > untilMs) return "too long";
    if (page === 1) latest = frame.readUInt32BE(FRAME_HEADER_BYTES + COOKIE_AT);
    if (isCommit) committed = latest;
  }
}
