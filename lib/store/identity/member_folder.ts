import { existsSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CellError, errorCode, toCellError, tolerating } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { createFile, replaceFile } from "../../host/sys/mod.ts";
import { FolderDisk, LOCK_FILE } from "../storage/mod.ts";
import { readStoreRecord, replaceStore } from "./store_id_file.ts";

/** No backup has this file: a log without it is an old copy. */
const ID_FILE = `id${HERE_SUFFIX}`;
/** Names the store of the folder. A folder without it belongs to the store of the machine's record. */
const GROUP_FILE = `group${HERE_SUFFIX}`;
const NAME = /^member-(\d+)$/;
/** More than a machine has instances. */
const FOLDERS_MAX = 1_000;

/**
 * The folder of one member, in that of its service. The processes of a machine share the latter: each takes the first
 * folder that no other process has, so a member does not depend on the number of its instance.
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

  /** Makes this the folder of a store that the machine's record does not name yet. It counts from `switchStore` on. */
  dedicateTo(group: string): void {
    replaceFile(join(this.path, GROUP_FILE), `${group}\n`);
  }

  /**
   * The member that lives here. One whose log is gone has forgotten what it promised, so `make` names another, unless it is
   * the founder, which has not promised anything yet.
   */
  memberId(founder: string | undefined, make: () => string): string {
    const known = this.#readId();
    if (known !== undefined && (this.hasLog || known === founder)) return known;
    const id = make();
    replaceFile(join(this.path, ID_FILE), `${id}\n`);
    return id;
  }

  /** Removes what a member has begun and not finished. */
  clear(): void {
    const kept = new Set([ID_FILE, LOCK_FILE]);
    for (const name of readdirSync(this.path)) if (!kept.has(name)) rmSync(join(this.path, name));
  }

  /** Puts everything aside, for people. Gives the new place. */
  putAside(reason: "damaged" | "ended" | "replaced"): string {
    const place = `${this.path}-${reason}-${new Date().toISOString().replace(/[:.]/g, "-")}`;
    renameSync(this.path, place);
    return place;
  }

  /** Forgets the member. */
  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }

  #readId(): string | undefined {
    return tolerating(["ENOENT"], () => readFileSync(join(this.path, ID_FILE), "utf8").trim());
  }
}

/**
 * Makes this machine belong to the store `group`. One rename decides it: the folders of the store before are marked first, so that
 * no member takes their logs for those of the new one.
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

/** The folders in `parent` that a backup has brought back. No member may go on in them: it has forgotten what it promised. */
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
 * A member names itself before it writes anything else, and the file with its name has another one until it is whole. The log may
 * be missing in a copy: it was removed while the backup was made, and a saved state of the store is there.
 */
function isCopy(path: string): boolean {
  try {
    const names = readdirSync(path);
    const hasData = names.some((name) => name !== LOCK_FILE && !name.startsWith(`.${ID_FILE}.`));
    return hasData && !names.includes(ID_FILE);
  } catch (error) {
    // Another process has removed it.
    if (errorCode(error) === "ENOENT") return false;
    throw error;
  }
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
