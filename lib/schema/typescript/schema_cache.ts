import { mkdirSync, readdirSync, readFileSync, renameSync, statSync, unlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { MIB, orElse, succeeds } from "../../base/mod.ts";
import { readerVersion } from "./declarations/embed_declarations.ts" with { type: "macro" };
import { configFileOf } from "./program/find_tsconfig.ts";
import { expansionFileOf } from "./program/macro_declaration_path.ts";
import type { Reading } from "./read_service_schema.ts";
import type { ReadResult } from "./read_program.ts";
import { readSourceText } from "./program/source_text.ts";

/** The maximum number of cache entries. The oldest are evicted. */
export const CACHE_ENTRIES_MAX = 512;
/** The maximum size of a cache entry. Larger results are not cached. */
const ENTRY_BYTES_MAX = 16 * MIB;
/** The maximum number of paths whose existence is rechecked. Most come from imports in nested node_modules. */
const PRESENCE_MAX = 4096;

/** A cache entry: a result and the inputs that it depends on. */
interface Entry {
  file: string;
  /** The tsconfig.json that applied, or null. A different one may apply by now even if no file's text has changed. */
  configFile: string | null;
  /** The hash of each file that was read. */
  texts: [path: string, hash: string][];
  presence: [path: string, isThere: boolean][];
  /** For each file with `@expand` tags, the path of its generated declaration and whether it existed. */
  expansions: [source: string, path: string | null, isThere: boolean][];
  /** The hash of the declarations of each other service; null where there were none. */
  remotes: [service: string, hash: string | null][];
  result: ReadResult;
}

/** The inputs of a cache lookup, besides the file. */
export interface CacheKey {
  cacheDirectory: string;
  name: string;
  remoteDeclarations: (service: string) => string | undefined;
}

/**
 * Returns the cached result for a file, if this exact version of the reader wrote it and every input file and
 * declaration is unchanged, byte for byte. A damaged or foreign entry is a cache miss.
 */
export function findReading(
  file: string,
  { cacheDirectory, name, remoteDeclarations }: CacheKey,
): ReadResult | undefined {
  const entry = readEntry(entryPath(cacheDirectory, file));
  if (entry === undefined || entry.file !== file) return undefined;
  const isCurrent = entry.configFile === (configFileOf(file) ?? null) &&
    entry.texts.every(([path, hash]) => hashOfFile(path) === hash) &&
    entry.presence.every(([path, isThere]) => exists(path) === isThere) &&
    entry.expansions.every(([source, path, isThere]) =>
      path === (expansionFileOf(source) ?? null) && isThere === (path !== null && exists(path))
    ) &&
    entry.remotes.every(([service, hash]) => hashOrNull(remoteDeclarations(service)) === hash);
  if (!isCurrent) return undefined;
  // The service name comes from the caller, not from the file.
  return { ...entry.result, schema: { ...entry.result.schema, name } };
}

/** Caches a result. Write errors are ignored, since a missing entry only costs time. */
export function storeReading(
  file: string,
  cacheDirectory: string,
  { result, configFile, evidence, remotes }: Reading,
): void {
  const entry: Entry = {
    file,
    configFile: configFile ?? null,
    texts: [...evidence.texts].map(([path, text]) => [path, hashOf(text)]),
    presence: worthWatching(evidence.presence),
    expansions: [...evidence.expansionFiles]
      .map(([source, path]) => [source, path ?? null, path !== undefined && evidence.texts.has(path)]),
    remotes: [...remotes].map(([service, declarations]) => [service, hashOrNull(declarations)]),
    result,
  };
  const body = JSON.stringify(entry);
  if (body.length > ENTRY_BYTES_MAX) return;
  const path = entryPath(cacheDirectory, file);
  const temporary = `${path}.${process.pid}.tmp`;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(temporary, `${header(body)}\n${body}`, { mode: 0o600 });
    // The rename is atomic, so readers never see a partial entry.
    renameSync(temporary, path);
    prune(dirname(path));
  } catch {
    remove(temporary);
  }
}

function entryPath(cacheDirectory: string, file: string): string {
  return join(cacheDirectory, "schemas", `${hashOf(file)}.json`);
}

/** Returns the first line of an entry: the reader's version and the hash of the body. */
function header(body: string): string {
  return `cell schema ${readerVersion()} ${hashOf(body)}`;
}

function readEntry(path: string): Entry | undefined {
  try {
    if (statSync(path).size > ENTRY_BYTES_MAX * 2) return undefined;
    const text = readFileSync(path, "utf8");
    const end = text.indexOf("\n");
    const body = text.slice(end + 1);
    return text.slice(0, end) === header(body) ? JSON.parse(body) : undefined;
  } catch {
    return undefined;
  }
}

/** Selects the paths whose existence is rechecked. Paths inside a missing folder are omitted. */
function worthWatching(presence: ReadonlyMap<string, boolean>): [string, boolean][] {
  return [...presence].filter(([path]) => presence.get(dirname(path)) !== false).slice(0, PRESENCE_MAX);
}

/** Removes the oldest entries when there are too many. */
function prune(folder: string): void {
  const names = readdirSync(folder);
  if (names.length <= CACHE_ENTRIES_MAX) return;
  const byAge = names
    .map((name) => ({ path: join(folder, name), writtenMs: statSync(join(folder, name)).mtimeMs }))
    .sort((a, b) => a.writtenMs - b.writtenMs);
  for (const { path } of byAge.slice(0, names.length - CACHE_ENTRIES_MAX)) remove(path);
}

/** Removes a file if it is there and may be removed. */
function remove(path: string): void {
  // This fails if another process removed it first, or the cache is read-only.
  succeeds(() => unlinkSync(path));
}

function exists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}

function hashOfFile(path: string): string | undefined {
  return orElse(() => hashOf(readSourceText(path)), undefined);
}

function hashOrNull(text: string | undefined): string | null {
  return text === undefined ? null : hashOf(text);
}

function hashOf(text: string): string {
  return new Bun.CryptoHasher("sha256").update(text).digest("hex").slice(0, 32);
}
