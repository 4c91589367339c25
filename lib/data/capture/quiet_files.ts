import type { BigIntStats } from "node:fs";
import { join } from "node:path";
import { orElse, SECOND } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";
import { bootId } from "../../host/sandbox/mod.ts";
import { attributesOf, type FileTable, identityOf, PLAIN_BLOCK_BYTES, statusOf } from "../changes/mod.ts";
import { stampOf } from "./file_stamp.ts";
import type { FolderContext } from "./folder_context.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";

/** The name of the list of `QuietFiles`, beside a copy's state. */
export const QUIET_FILE = "quiet.json";
/** The minimum age of a listed file's last change. It exceeds the tick of any file system's timestamps. */
export const QUIET_MS: number = 5 * SECOND;

const FORMAT = 1;

interface StoredList {
  readonly format: number;
  readonly boot: string;
  readonly versions: readonly string[];
}

/**
 * Spares a restarted agent the reading of an intercepted program's whole folder, for which the program's syncs would wait.
 *
 * The list has a *version* for each file that is at rest: its identity and change time, and the sum of its hashes. Any
 * write sets a later change time, so an old list is incomplete but not wrong. A power cut can keep a time and lose the
 * bytes, so a list is valid for one boot. `BackgroundCheck` reads the skipped files later.
 */
export class QuietFiles {
  readonly #path: string | undefined;
  #versions: ReadonlySet<string> = new Set();

  /** Without `metaFolder`, the list stays empty. */
  constructor(private readonly tracked: FolderContext, metaFolder: string | undefined) {
    if (metaFolder === undefined || bootId() === undefined) return;
    this.#path = join(metaFolder, QUIET_FILE);
    const read = ({ format, boot, versions }: StoredList): Set<string> =>
      new Set(format === FORMAT && boot === bootId() ? versions : []);
    this.#versions = readJson(this.#path, read) ?? new Set();
  }

  /** If the list shows that a copy has a watched file, marks the file as skipped, and returns its identity. */
  skip(path: string, table: FileTable): string | undefined {
    const { tracked } = this;
    const file = this.#versions.size > 0 && tracked.writeLogs.isOn ? tracked.files.get(path) : undefined;
    if (file === undefined || file.events > 0 || file.markedImage) return undefined;
    const found = this.#statusOf(file);
    const version = found && versionOf(table, file.path, found);
    if (found === undefined || version === undefined || !this.#versions.has(version)) return undefined;
    file.isSkipped = true;
    file.charge(Math.ceil(Number(found.size) / PLAIN_BLOCK_BYTES));
    file.stamp ??= stampOf(found);
    tracked.noteInode(file, Number(found.ino));
    return identityOf(found);
  }

  /** Stores the list, if it has changed. Throws the disk's errors, and if the capture ends. */
  *save(): Steps {
    const { tracked } = this;
    if (this.#path === undefined || !tracked.writeLogs.isOn) return;
    const versions = new Set<string>();
    for (const path of tracked.files.views.keys()) {
      const file = tracked.files.get(path);
      const version = file && this.#versionAtRest(file);
      if (version !== undefined) versions.add(version);
      yield;
    }
    if (versions.symmetricDifference(this.#versions).size === 0) return;
    tracked.folder.assertPresent();
    const list: StoredList = { format: FORMAT, boot: bootId()!, versions: [...versions] };
    writeJson(this.#path, list, { isSynced: false });
    this.#versions = versions;
  }

  #versionAtRest(file: TrackedFile): string | undefined {
    const { tracked, tracked: { writeLogs } } = this;
    const nowMs = Date.now();
    const found = file.isReplaced ? undefined : this.#statusOf(file);
    if (found === undefined || Number(found.ino) !== file.inode || found.ctimeMs > nowMs - QUIET_MS) return undefined;
    // The events come after the status, so the readers know of each write that the status shows.
    tracked.drain();
    writeLogs.read();
    const mayChange = writeLogs.runningOn(file.inode).length > 0 || writeLogs.mappedFiles().includes(file);
    const hasUnseenChange = file.stamp !== undefined && file.stamp.ctimeNs !== found.ctimeNs;
    if (mayChange || hasUnseenChange || file.isReplaced || tracked.problemOf(file) !== undefined) return undefined;
    return tracked.listeners.values().map((listener) => listener.currentTable?.(file.path))
      .map((table) => table && versionOf(table, file.path, found)).find((version) => version !== undefined);
  }

  /** A reader reports a path that cannot be read. */
  #statusOf({ path }: TrackedFile): BigIntStats | undefined {
    return orElse(() => statusOf(`${this.tracked.folder.path}/${path}`), undefined);
  }
}

/** Returns undefined unless the table has a plain file with one name, and with the size and attributes of `found`. */
function versionOf({ entries, hardLinks }: FileTable, path: string, found: BigIntStats): string | undefined {
  const entry = entries.get(path);
  if (entry?.kind !== "file" || entry.blockBytes !== PLAIN_BLOCK_BYTES || !found.isFile()) return undefined;
  if (found.nlink > 1n || hardLinks.namesOf(path).size > 0) return undefined;
  if (entry.size !== Number(found.size) || !Bun.deepEquals(entry.attributes, attributesOf(found))) return undefined;
  return `${identityOf(found)} ${found.ctimeNs} ${entry.sum}`;
}
