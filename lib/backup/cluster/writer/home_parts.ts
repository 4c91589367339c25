/** Divides the writer's home into the archives of a state, so that a change uploads only its own archive. */
import { existsSync, lstatSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { HERE_SUFFIX, home } from "../../../host/home/mod.ts";
import {
  type BackupEntry,
  blobEntry,
  blobsOf,
  EVENTS,
  KEYS,
  NODE,
  packageEntries,
  packagesIn,
  REGISTRY,
  SEALED,
  stateEntries,
  STORE_SNAPSHOT,
} from "../../home/mod.ts";

/** The parts that may change all the time. The writer limits how often it uploads them. */
export const BUSY_PARTS: readonly string[] = ["events", "store"];

const SQLITE_HEADER_BYTES = 100;
const STORE_FOLDER = "data/consensus";
/** These files change while nothing happens, or belong to one machine. A restored node makes its own. */
const UNSAVED = /^keys\/(?:coordinate\.json|backup(?:-deputy)?\.json|restore\.json)$/;
const WATCHED = {
  node: ["node.toml", "state.db", "state.db-wal", "sealed", "registry", "keys"],
  busy: ["events", STORE_FOLDER, ...STORE_SNAPSHOT.names],
} as const;

/** One archive of a state, before it is written. */
export interface Part {
  readonly name: string;
  /** Whether the name is a hash of the content. */
  readonly isImmutable: boolean;
  /** Whether a state may lack the part if it is damaged. */
  readonly isOptional?: boolean;
  entries(): Iterable<BackupEntry>;
}

/** The facts that only the agent knows about its home. */
export interface HomeFacts {
  /** See `FleetView.recordsDigest`. The file of records has at least these. */
  readonly records: string;
  /** The packages of the current releases. */
  readonly current: readonly string[];
  /** The packages to which a service can roll back. */
  readonly earlier: readonly string[];
}

/**
 * Yields the parts of the home. Each must be read before the next is requested. `scratch` is an empty folder. Images of
 * registries are saved too if they are current and on this node, so that it needs no registry after a restore.
 */
export function* homeParts(scratch: string, facts: HomeFacts): Generator<Part, void, void> {
  yield { name: "node", isImmutable: false, entries: () => nodeEntries(scratch, facts.records) };
  yield { name: "events", isImmutable: false, entries: () => EVENTS.entries(scratch, refuseOmission) };
  yield { name: "store", isImmutable: false, entries: () => storeEntries(scratch) };
  yield* releaseParts(scratch, facts);
}

/** Yields the packages and blobs. */
export function* releaseParts(scratch: string, facts: HomeFacts): Generator<Part, void, void> {
  // A deploy may have come between the facts and the copy of the state.
  const current = packagesIn(scratch).union(new Set(facts.current));
  const packages = current.union(new Set(facts.earlier));
  for (const sha256 of packages) {
    const isOptional = !current.has(sha256);
    yield { name: `package ${sha256}`, isImmutable: true, isOptional, entries: () => packageEntries(sha256) };
  }
  const blobs = [...packages].flatMap((sha256) => blobsOf(sha256, current.has(sha256) ? "all" : "local"));
  for (const digest of new Set(blobs)) {
    yield { name: `blob ${digest}`, isImmutable: true, entries: () => [{ ...blobEntry(digest), mayGo: false }] };
  }
}

/** A text that changes whenever a file of these parts does. It reads no content. */
export function stampOf(parts: keyof typeof WATCHED): string {
  return WATCHED[parts].flatMap(pathsBelow).filter((path) => !UNSAVED.test(path) && !path.endsWith("-shm"))
    .map((path) => {
      const found = lstatSync(join(home(), path), { throwIfNoEntry: false });
      // A file of `sealed/` changes only by being replaced, and each use touches it.
      return found?.isFile() ? `${path} ${found.ino} ${found.size} ${path.startsWith("sealed/") || found.mtimeMs}` : "";
    }).join("\n");
}

function* nodeEntries(scratch: string, records: string): Generator<BackupEntry, void, void> {
  for (const entry of stateEntries(scratch)) {
    if (entry.path === "fleet.records") yield { ...entry, meaning: records };
    else if (entry.path === "state.db") yield { ...entry, meaning: digestOfPages(join(scratch, entry.path)) };
    else yield entry;
  }
  for (const store of [NODE, SEALED, REGISTRY, KEYS]) {
    for (const entry of store.entries(scratch, refuseOmission)) if (!UNSAVED.test(String(entry.path))) yield entry;
  }
}

/**
 * The store's snapshot, or the files of this node's member. Its log only grows, so they are as after a power cut, unless
 * the member has added or removed a file meanwhile.
 */
function* storeEntries(scratch: string): Generator<BackupEntry, void, void> {
  yield* STORE_SNAPSHOT.entries(scratch, refuseOmission);
  const paths = pathsBelow(STORE_FOLDER);
  for (const path of paths) yield { path, source: join(home(), path), mayGo: true };
  if (!Bun.deepEquals(paths, pathsBelow(STORE_FOLDER))) {
    throw new CellError("ABORTED", "the store has replaced a file while it was read");
  }
}

/** A path of the home and all below it, sorted, without temporary files and those that stay on their machine. */
function pathsBelow(path: string): string[] {
  const source = join(home(), path);
  if (!existsSync(source)) return [];
  const inner = existsSync(`${source}/`) ? readdirSync(source, { recursive: true, encoding: "utf8" }) : [];
  const saved = inner.filter((name) => !basename(name).startsWith(".") && !name.endsWith(HERE_SUFFIX));
  return [path, ...saved.sort().map((name) => `${path}/${name}`)];
}

/** Each copy of `state.db` has another random number in its header. */
function digestOfPages(database: string): string {
  return Bun.SHA256.hash(readFileSync(database).subarray(SQLITE_HEADER_BYTES), "hex");
}

function refuseOmission(problem: string): never {
  throw new CellError("DATA_LOSS", problem);
}
