import { MS, periodicYield, SECOND } from "../../base/mod.ts";
import { foldLogs } from "../capture/mod.ts";
import { type FileTable, FolderWriter, scanFolder, type TableEntry, touchesForeignFolder } from "../changes/mod.ts";
import { PagedSet } from "../paged/mod.ts";
import type { FolderCopyOptions } from "./copy_options.ts";
import { replicatedPart } from "./replicated_part.ts";
import { setAsideExcluded } from "./set_aside.ts";
import type { StoredCopy } from "./state_file.ts";

/**
 * For how long after giving up ownership a node trusts its last block hashes of the data folder. That covers moving the
 * service to another node, which takes longer with more files; later, a user may have changed the files.
 */
const TRUSTED_MS = 10 * SECOND;
const TRUSTED_MS_PER_ENTRY = 0.1 * MS;

/** A folder's table, and its part that was known from a handover. */
export interface Scanned {
  readonly table: FileTable;
  readonly known: FileTable | undefined;
}

/** Prepares a folder that is no follower's for becoming one. Just after a handover it reads only unreplicated files. */
export class FormerOwner {
  #released: { readonly table: FileTable; readonly untilMs: number } | undefined;

  constructor(private readonly options: FolderCopyOptions) {}

  /** Whether this node has only just given up ownership, and a follower had all its files. */
  get hasHandedOver(): boolean {
    return performance.now() < (this.#released?.untilMs ?? 0);
  }

  /** Keeps the table of a follower that has all files of this synced folder. Undefined forgets it. */
  remember(table: FileTable | undefined): void {
    this.#released = table &&
      { table, untilMs: performance.now() + TRUSTED_MS + table.entries.size * TRUSTED_MS_PER_ENTRY };
  }

  /** Builds the folder's table. `stored` is the copy's state, if the copy is intact. */
  async scan(stored: StoredCopy | undefined): Promise<Scanned> {
    const { folder, prepareFolder } = this.options;
    // The table is a follower's, so its hashes of excluded files do not describe this node's files.
    const released = this.hasHandedOver ? this.#released!.table : undefined;
    this.#released = undefined;
    const known = stored && released && await this.#alwaysReplicatedPart(released, stored);
    prepareFolder();
    if (known === undefined) await foldLogs(folder);
    return { table: await scanFolder(folder, known), known };
  }

  /**
   * Sets the excluded files aside, and syncs the files, because the journal will not contain them. A node that has
   * released the data has synced the replicated ones already.
   */
  async makeDurable({ table, known }: Scanned, stored: StoredCopy | undefined): Promise<void> {
    const { folder, metaFolder, exclude } = this.options;
    const isReleased = stored?.role === "released" && !stored.isForced;
    const synced = isReleased ? known ?? await this.#alwaysReplicatedPart(table, stored) : undefined;
    const unsynced = new PagedSet();
    const step = periodicYield();
    for (const path of table.entries.keys()) {
      if (!synced?.entries.has(path)) unsynced.add(path);
      await step();
    }
    const others = (): IteratorObject<TableEntry> => unsynced.values().map((path) => table.entries.get(path)!);
    const removable = others().filter(({ kind, path }) => kind !== "folder" && !touchesForeignFolder(table, path));
    await setAsideExcluded(folder, removable, [...stored?.exclude ?? [], ...exclude()], metaFolder);
    using writer = new FolderWriter(folder);
    await writer.markUnsynced(others());
    await writer.sync();
  }

  /** Returns the part of a table that was replicated when this node became the owner, and still is. */
  async #alwaysReplicatedPart(table: FileTable, { exclude: earlier = [] }: StoredCopy): Promise<FileTable> {
    const { folder, exclude } = this.options;
    const part = await replicatedPart(folder, table, earlier);
    return Bun.deepEquals(earlier, exclude()) ? part : await replicatedPart(folder, part, exclude());
  }
}
