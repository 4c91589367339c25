import { basename } from "node:path";
import { CellError, hashText, KIB, MIB } from "../../base/mod.ts";
import type { ChangeReader } from "../capture/mod.ts";
import { countGarbage, decodeChanges, encodeChanges, FileTable } from "../changes/mod.ts";
import { type LackingFiles, lackingFilesOf } from "./lacking_files.ts";
import { mapAhead } from "./map_ahead.ts";
import { type Author, type Generation, ignoreDamage, type Repository } from "./repository.ts";
import { lastPoint } from "./resume_points.ts";
import type { SnapshotBasis } from "./snapshot_basis.ts";

const CHUNK_BYTES_MEAN = 512 * KIB;
const CHUNK_BYTES_MAX = 2 * MIB;

/** The result of `writeSnapshot`, which identifies the new generation. */
export interface WrittenSnapshot {
  readonly id: string;
  readonly timeMs: number;
  readonly basis: SnapshotBasis;
  readonly lacking: LackingFiles;
  /** The reader whose table describes the snapshot. */
  readonly reader: ChangeReader;
}

/** How `writeSnapshot` reads the folder, and what it may take from the backup. */
export interface SnapshotOptions {
  /** Opens a reader from the state of `table`, or else from an empty folder. The caller disposes of it. */
  openReader(table?: FileTable): ChangeReader;
  /** If false, every chunk is uploaded, even if the backup already has it. */
  readonly reusesChunks: boolean;
  /** Whether the snapshot may be the newest one with only the differences added. That needs `reusesChunks`. */
  mayExtend(basis: SnapshotBasis): boolean;
  readonly signal: AbortSignal;
}

/** A stored snapshot, to which the differences from its table can be added. */
interface Base {
  readonly chunks: readonly string[];
  readonly table: FileTable;
  readonly basis: SnapshotBasis;
}

/** Writes a snapshot of a data folder to the backup, which begins a new generation. */
export async function writeSnapshot(
  repository: Repository,
  author: Author,
  { openReader, reusesChunks, mayExtend, signal }: SnapshotOptions,
): Promise<WrittenSnapshot> {
  const before = await repository.newestFor(author);
  const number = (before?.number ?? 0) + 1;
  const stored = reusesChunks ? await reusableChunks(repository, before, number) : new Map<string, string>();
  const base = before?.keyId === repository.key.id && repository.continues(before, author)
    ? await baseOf(repository, before, stored, mayExtend).catch(ignoreDamage)
    : undefined;
  signal.throwIfAborted();
  // Replay the chunks as a restore does. A verification then only has to show that the storage returns each of them.
  const replayed = base?.table.clone() ?? new FileTable();
  const reader = openReader(base?.table);
  let bytes = 0;
  let timeMs = 0;
  const store = async (content: Uint8Array): Promise<string> => {
    signal.throwIfAborted();
    bytes += content.length;
    for (const change of decodeChanges(content)) replayed.apply(change);
    countGarbage(content);
    const hash = repository.key.hash(content);
    const name = stored.get(hash) ?? `chunks/${number}/${hash}`;
    await (stored.has(hash) ? new Promise(setImmediate) : repository.write(name, content));
    return name;
  };
  async function* contents(): AsyncGenerator<Uint8Array> {
    yield* readChunks(reader);
    // The first batch may have taken hours. The second has what was written meanwhile.
    yield* readChunks(reader);
    timeMs = Date.now();
  }
  const chunks = [...base?.chunks ?? [], ...await Array.fromAsync(mapAhead(contents(), store))];
  const { checksum } = reader.table;
  const lacking = lackingFilesOf(reader.lacking);
  if (replayed.checksum !== checksum) throw new CellError("DATA_LOSS", "the snapshot does not match its checksum");
  if ((await repository.newestFor(author))?.id !== before?.id) {
    throw new CellError("ABORTED", "another node has written to it meanwhile");
  }
  signal.throwIfAborted();
  const basis = base === undefined ? { fullAtMs: timeMs, fullBytes: bytes, addedBytes: 0 } : {
    // A former owner's clock that was ahead must not put off the next full snapshot.
    fullAtMs: Math.min(base.basis.fullAtMs, timeMs),
    fullBytes: base.basis.fullBytes,
    addedBytes: base.basis.addedBytes + bytes,
  };
  const id = await repository.addGeneration(number, author, timeMs, { chunks, checksum, lacking, basis });
  return { id, timeMs, basis, lacking, reader };
}

/** Returns a generation's snapshot if `stored` has all its chunks, and a stored table has its checksum. Throws DATA_LOSS. */
async function baseOf(
  repository: Repository,
  generation: Generation,
  stored: ReadonlyMap<string, string>,
  mayExtend: SnapshotOptions["mayExtend"],
): Promise<Base | undefined> {
  const { chunks: names, checksum, basis } = await repository.snapshot(generation);
  const chunks = names.flatMap((name) => stored.get(basename(name)) ?? []);
  if (basis === undefined || !mayExtend(basis) || chunks.length < names.length) return undefined;
  const point = await lastPoint(repository, generation.id, new Set());
  return point?.table.checksum === checksum ? { chunks, table: point.table, basis } : undefined;
}

/**
 * Returns, by hash, the chunks that are safe from pruning: those of the newest generation, and of interrupted attempts
 * at the next.
 */
async function reusableChunks(
  repository: Repository,
  newest: Generation | undefined,
  number: number,
): Promise<Map<string, string>> {
  const needed = new Set(newest && (await repository.snapshot(newest).catch(ignoreDamage))?.chunks);
  const stored = new Map<string, string>();
  for await (const { name } of repository.storage.list("chunks")) {
    if (needed.has(name) || name.startsWith(`chunks/${number}/`)) stored.set(basename(name), name);
  }
  return stored;
}

/**
 * Splits a batch into chunks. The boundaries depend on paths and offsets, so that a change in one chunk does not shift
 * the others.
 */
async function* readChunks(reader: ChangeReader): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  let lastEntry = "";
  for await (const group of reader.read()) {
    for (const change of group) {
      if (!("bytes" in change)) {
        // Skip a file's entry if it repeats the previous one apart from the time. The reader repeats the size and time
        // of a large file, which would make all its chunks differ from the last snapshot's.
        const entry = change.kind === "file" ? JSON.stringify({ ...change, modifiedMs: 0 }) : "";
        if (entry !== "" && entry === lastEntry) continue;
        lastEntry = entry;
      }
      const piece = encodeChanges([change]);
      pieces.push(piece);
      bytes += piece.length;
      const place = hashText(`${change.path} ${"bytes" in change ? change.offset : ""}`) >>> 0;
      if (bytes < CHUNK_BYTES_MAX && place % CHUNK_BYTES_MEAN >= piece.length) continue;
      yield Buffer.concat(pieces.splice(0));
      bytes = 0;
    }
  }
  if (bytes > 0) yield Buffer.concat(pieces);
}
