/**
 * Records which names each release has linked into a working directory, which may be too large to search for links.
 * Every process of a release holds a shared lock on its record, so a record without a lock belongs to a release that
 * has ended.
 */
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { CellError, holdsWithin, orElse, SECOND } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { jsonIfReadable, namesIfReadable, tryLockExclusive, tryLockShared } from "../../host/sys/mod.ts";
import { openingTimeMs } from "../config/mod.ts";
import { isInnerName } from "../format/mod.ts";
import type { Package } from "../store/mod.ts";
import { LinkedFolder } from "./linked_folder.ts";

/** The folder of the records, each named after its package. */
const RECORDS_FOLDER = `.releases${HERE_SUFFIX}`;
const RECORD_VERSION = 1;
/** A process that keeps the links locked for longer is taken to hang, and must not keep others from starting. */
const LOCK_WAIT_MS_MAX = 15 * SECOND;

/** The names that a release has put into the working directory. */
export interface LinkRecord {
  readonly names: readonly string[];
  /** The SHA-256 of the initial content of each writable file. */
  readonly seeds: { readonly [name: string]: string };
}

/** The record of another release. */
export interface OtherRecord {
  readonly path: string;
  readonly isRunning: boolean;
}

/** The records in a working directory, as a process of the package `own` sees them. */
export class LinkRecords {
  readonly #folder: string;

  constructor(private readonly workingFolder: string, private readonly own: Package) {
    this.#folder = join(workingFolder, RECORDS_FOLDER);
  }

  /** Keeps other processes from changing records and links, until the result is disposed of. */
  async lock(): Promise<Disposable> {
    mkdirSync(this.#folder, { recursive: true });
    using stack = new DisposableStack();
    const fd = stack.adopt(openSync(this.#folder, "r"), closeSync);
    await holdsWithin(LOCK_WAIT_MS_MAX + openingTimeMs(this.own.manifest), () => tryLockExclusive(fd));
    return stack.move();
  }

  /** Records the own release as running, until the result is disposed of or this process ends. Needs the `lock`. */
  register(): Disposable {
    const { sha256, manifest: { tree, files } } = this.own;
    const seeds = Object.entries(tree?.writable ?? {}).flatMap(([name, seed]) => seed ? [[name, files[seed]]] : []);
    const record: LinkRecord = { names: Object.keys(tree?.shown ?? {}), seeds: Object.fromEntries(seeds) };
    const fd = openSync(join(writeLinkRecord(this.workingFolder, sha256, record), recordName(sha256)), "r");
    tryLockShared(fd);
    return { [Symbol.dispose]: () => closeSync(fd) };
  }

  hasOthers(): boolean {
    return this.#otherPaths().length > 0;
  }

  /** The records of all other packages. Needs the `lock`. */
  others(): OtherRecord[] {
    return this.#otherPaths().map((path) => ({ path, isRunning: orElse(() => isLocked(path), false) }));
  }

  #otherPaths(): string[] {
    const { sha256 } = this.own;
    const names = namesIfReadable(this.#folder).filter((name) =>
      name !== recordName(sha256) && name.endsWith(HERE_SUFFIX)
    );
    return names.map((name) => join(this.#folder, name));
  }
}

/** Writes the record of a package, unless it has one. Returns the folder of the records. */
export function writeLinkRecord(workingFolder: string, sha256: string, record: LinkRecord): string {
  const folder = new LinkedFolder(workingFolder);
  const records = join(workingFolder, RECORDS_FOLDER);
  if (!folder.makeFolder(RECORDS_FOLDER)) {
    throw new CellError("FAILED_PRECONDITION", `${records} is no folder. Remove it`);
  }
  const name = join(RECORDS_FOLDER, recordName(sha256));
  if (folder.entry(name) === undefined) folder.write(name, JSON.stringify({ version: RECORD_VERSION, ...record }));
  return records;
}

/** Reads a record. A damaged one counts as empty, so its links stay. */
export function readRecord({ path }: OtherRecord): LinkRecord {
  const read = ({ names, seeds }: LinkRecord): LinkRecord => ({
    names: names.filter(isInnerName),
    seeds: { ...seeds },
  });
  return jsonIfReadable(path, read) ?? { names: [], seeds: {} };
}

/** The suffix marks each record as this node's own, for scripts that compare the copies of a data folder. */
function recordName(sha256: string): string {
  return `.${sha256}${HERE_SUFFIX}`;
}

function isLocked(path: string): boolean {
  using stack = new DisposableStack();
  return !tryLockExclusive(stack.adopt(openSync(path, "r"), closeSync));
}
