import { existsSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, toCellError, tolerating } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { createFile, replaceFile } from "../../host/sys/mod.ts";
import { FolderDisk, LOCK_FILE } from "../storage/mod.ts";
import { readStoreRecord, replaceStore } from "./store_id_file.ts";

/** The file with the member's id. Backups exclude it, so a log without it is a restored copy. */
const ID_FILE = `id${HERE_SUFFIX}`;
/** The file with the id of the store that the folder belongs to. Without it, the machine's store record applies. */
const GROUP_FILE = `group${HERE_SUFFIX}`;
const NAME = /^member-(\d+)$/;
/** The maximum number of member folders, which exceeds the instances that a machine can have. */
const FOLDERS_MAX = 1_000;

/**
 * One store member's data folder, inside the service's folder. Each process locks the first folder that is free, so a
 * member's identity does not depend on its instance number.
 */
export class MemberFolder {
  private constructor(readonly path: string, readonly number: number, readonly disk: FolderDisk) {}

  /** Takes a folder in `parent`: one with a log if there is any, else one that has been a member's, else a new one. */
  static claim(parent: string): MemberFolder {
    const usable = numbersIn(parent).filter((number) => !isCopy(pathOf(parent, number)));
    const withLog = usable.filter((number) => hasLog(pathOf(parent, number)));
    return MemberFolder.#firstFree(parent, [...withLog, ...usable, ...freshNumbers(parent)]);
  }

  /** Takes a new folder in `parent`. */
  static claimNew(parent: string): MemberFolder {
    return MemberFolder.#firstFree(parent, freshNumbers(parent));
  }

  static #firstFree(parent: string, numbers: readonly number[]): MemberFolder {
    for (const number of numbers) {
      const path = pathOf(parent, number);
      const disk = tryOpen(path);
      if (disk !== undefined) return new MemberFolder(path, number, disk);
    }
    throw new CellError("RESOURCE_EXHAUSTED", `starting a member: ${parent} has ${FOLDERS_MAX} of them already`);
  }

  /** Whether a member has begun a log here. */
  get hasLog(): boolean {
    return hasLog(this.path);
  }

  /** Whether the folder was made for another store than `group`. */
  isOfAnother(group: string): boolean {
    const own = tolerating(["ENOENT"], () => readFileSync(join(this.path, GROUP_FILE), "utf8").trim());
    return own !== undefined && own !== group;
  }

  /**
   * Assigns this folder to the store `group`, which this machine has not joined yet. Members use the folder only after
   * `switchStore`.
   */
  dedicateTo(group: string): void {
    replaceFile(join(this.path, GROUP_FILE), `${group}\n`);
  }

  /**
   * Returns the id of this folder's member. A member whose log is gone has forgotten its votes, so it gets a new id
   * from `make`. Only `founder` keeps its id without a log, because it has not voted yet.
   */
  memberId(founder: string | undefined, make: () => string): string {
    const known = this.#readId();
    if (known !== undefined && (this.hasLog || known === founder)) return known;
    const id = make();
    replaceFile(join(this.path, ID_FILE), `${id}\n`);
    return id;
  }

  /** Deletes the files of an unfinished start, keeping only the id and the lock. */
  clear(): void {
    const kept = new Set([ID_FILE, LOCK_FILE]);
    for (const name of readdirSync(this.path)) if (!kept.has(name)) rmSync(join(this.path, name));
  }

  /** Renames the folder, to keep it for an operator. Returns the new path. */
  putAside(reason: "damaged" | "ended" | "replaced"): string {
    const place = `${this.path}-${reason}-${new Date().toISOString().replace(/[:.]/g, "-")}`;
    renameSync(this.path, place);
    return place;
  }

  /** Deletes the member's folder. */
  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }

  #readId(): string | undefined {
    return tolerating(["ENOENT"], () => readFileSync(join(this.path, ID_FILE), "utf8").trim());
  }
}

/**
 * Switches this machine to the store `group`, atomically by one rename. The previous store's folders are marked first,
 * so that no member mistakes their logs for the new store's.
 */
export function switchStore(parent: string, group: string): void {
  const before = readStoreRecord(parent)?.group;
  for (const path of before === undefined || before === group ? [] : memberFolders(parent)) {
    if (!existsSync(join(path, ID_FILE))) continue;
    tolerating(["ENOENT"], () => createFile(join(path, GROUP_FILE), `${before}\n`));
  }
  replaceStore(parent, { group });
}

/** Whether a member of this machine has a log of its own. */
export function hasMemberLog(parent: string): boolean {
  return existsSync(parent) && memberFolders(parent).some((path) => hasLog(path) && !isCopy(path));
}

/** The folders of all members in `parent`. */
export function memberFolders(parent: string): string[] {
  return numbersIn(parent).map((number) => pathOf(parent, number));
}

/**
 * Returns the folders in `parent` that were restored from a backup. No member may resume from them, since they lack its
 * later votes and entries.
 */
export function restoredFolders(parent: string): string[] {
  return memberFolders(parent).filter(isCopy);
}

function numbersIn(parent: string): number[] {
  return readdirSync(parent).flatMap((name) => NAME.exec(name)?.[1] ?? []).map(Number).sort((a, b) => a - b);
}

function freshNumbers(parent: string): number[] {
  const known = numbersIn(parent);
  return Array.from({ length: FOLDERS_MAX }, (_, index) => index + 1).filter((number) => !known.includes(number));
}

function pathOf(parent: string, number: number): string {
  return join(parent, `member-${number}`);
}

/**
 * Reports whether a folder is a restored copy: it has data but no id file. A member writes its id first, through a
 * temporary file. Any data counts, since a copy may have a checkpoint but no log if the log was deleted during the
 * backup.
 */
function isCopy(path: string): boolean {
  // Another process may have removed the folder.
  const names = tolerating(["ENOENT"], () => readdirSync(path)) ?? [];
  const hasData = names.some((name) => name !== LOCK_FILE && !name.startsWith(`.${ID_FILE}.`));
  return hasData && !names.includes(ID_FILE);
}

function hasLog(path: string): boolean {
  return tolerating(["ENOENT"], () => readdirSync(path))?.some((name) => name.endsWith(".log")) === true;
}

function tryOpen(path: string): FolderDisk | undefined {
  try {
    return FolderDisk.open(path);
  } catch (error) {
    if (toCellError(error).code === "FAILED_PRECONDITION") return undefined;
    throw error;
  }
}
