import { ONLY_IF_GONE, toCellError } from "../../base/mod.ts";
import type { Position } from "../../raft/mod.ts";
import { KeyValueStore } from "../kv/mod.ts";
import {
  chosenGroup,
  clusterId,
  decideStore,
  hasHeardCluster,
  hasMemberLog,
  isAlone,
  knownRevision,
  newGroupName,
  nodes,
  readStoreRecord,
  restoredFolders,
  type StoreRecord,
  successorGroupName,
  successorRevision,
} from "../identity/mod.ts";
import type { MemberLinks } from "./member_links.ts";
import type { WholeStore } from "../replica/mod.ts";
import { readRestored, wasOnOneMachine } from "./restored_backup.ts";

/** The status message of a member that has no data and has found no store. */
export const NO_STORE = "there is no store yet: cell deploy consensus founds it";
/** The status message of a member on whose machine a snapshot restore was interrupted. */
export const INTERRUPTED_RESTORE = "the restore of a snapshot was not finished. Run it again: " +
  "cell consensus snapshot restore FILE";
const WAITS_FOR_OTHERS = "this member came back from a backup, and waits for the others of its store. " +
  `${ONLY_IF_GONE}, make a new store of the backup: cell consensus recover`;

/** Finds the store that this machine's members belong to, or decides to found a new store if that is safe. */
export class StoreDiscovery {
  #diagnosis = NO_STORE;
  #mayFound = false;
  #restored: WholeStore | undefined;
  /** The end of the backup's log, and whether its store had members on other machines. Undefined until the backup is read. */
  #backup: { readonly last: Position; readonly hadOthers: boolean } | undefined;

  /** `ownId` returns this member's id. */
  constructor(
    private readonly service: string,
    private readonly folder: string,
    private readonly links: MemberLinks,
    private readonly ownId: (founder?: string) => Promise<string>,
  ) {}

  /** The reason why no store has been found. */
  get diagnosis(): string {
    return this.#diagnosis;
  }

  /** The last log position of a restored backup; undefined if there is none, or it has not been read yet. */
  get backupEnd(): Position | undefined {
    return restoredFolders(this.folder).length === 0 ? undefined : this.#backup?.last;
  }

  /**
   * Returns the initial contents of a new store: a restored backup, or else an empty store whose revision exceeds the
   * previous store's. Undefined if there was no previous store.
   */
  async takeContents(): Promise<KeyValueStore | undefined> {
    // Reuse the backup if it was already read, because another process may have locked its folders since.
    const restored = this.#restored ?? await readRestored(this.folder);
    this.#restored = undefined;
    if (restored === undefined && knownRevision(this.service) === undefined) return undefined;
    const store = restored?.store ?? new KeyValueStore();
    store.beginAnew(successorRevision(this.service, store.revision));
    return store;
  }

  /** Allows founding a store if none is found, because an operator has asked for one. */
  allowFounding(): void {
    this.#mayFound = true;
  }

  /** Looks for the store once. Returns its record, or undefined with the reason in `diagnosis`. */
  async poll(): Promise<StoreRecord | undefined> {
    // Read the record first, because another process on this machine may already have chosen a store.
    const known = readStoreRecord(this.folder) ?? await this.#findOthers();
    if (known?.isRestoring) {
      this.#diagnosis = INTERRUPTED_RESTORE;
      return undefined;
    }
    if (known !== undefined) return await this.#isReady(known) ? known : undefined;
    try {
      if (!await this.#isFounder()) return undefined;
      const founder = await this.ownId();
      const decided = decideStore(this.folder, { group: await this.#newName(), founder });
      // If another process created the record first, the next poll finds its decision.
      if (decided.founder === founder) return decided;
      this.#restored = undefined;
      return undefined;
    } catch (error) {
      const { message } = toCellError(error);
      const advice = `To begin without it, move the members' folders in ${this.folder} away`;
      // Founding can also fail without a backup, if the disk has no space for a new store.
      const isRestored = restoredFolders(this.folder).length > 0;
      this.#diagnosis = isRestored ? `the store of the backup cannot be read: ${message} ${advice}` : message;
      return undefined;
    }
  }

  /**
   * Reports whether this member may proceed. A restored backup must stay untouched until its founder has built the
   * store from it.
   */
  async #isReady({ group, founder }: StoreRecord): Promise<boolean> {
    if (restoredFolders(this.folder).length === 0 || this.links.led(group).length > 0) return true;
    return founder === undefined ? hasMemberLog(this.folder) : await this.ownId(founder) === founder;
  }

  /**
   * Returns the id for a new store. The id takes precedence over earlier stores only if an operator asked to replace
   * one.
   */
  async #newName(): Promise<string> {
    const cluster = await clusterId();
    const before = this.#restored?.store.revision ?? knownRevision(this.service);
    if (!this.#mayFound || before === undefined) return newGroupName(cluster);
    return successorGroupName(cluster, successorRevision(this.service, before), "deployed");
  }

  async #findOthers(): Promise<StoreRecord | undefined> {
    const others = this.links.answering().map(({ introduction }) => introduction).filter(({ group }) =>
      group !== undefined
    );
    const led = others.filter(({ leader }) => leader !== undefined);
    // Do not follow leaderless members if there is a restored backup, which may be the only usable copy.
    const mayFollow = led.length > 0 || restoredFolders(this.folder).length === 0;
    if (others.length === 0 || !mayFollow) return undefined;
    const groups = (led.length > 0 ? led : others).map(({ group }) => group!);
    return decideStore(this.folder, { group: chosenGroup(groups, await clusterId())! });
  }

  /**
   * Reports whether this member may found a store. Unless an operator asks, it may not while an older store's members
   * could just be unreachable.
   */
  async #isFounder(): Promise<boolean> {
    const isRestored = restoredFolders(this.folder).length > 0;
    this.#diagnosis = isRestored ? WAITS_FOR_OTHERS : NO_STORE;
    if (!isRestored) return this.#mayFound || await isAlone();
    if (this.#backup !== undefined && !await this.#mayUseBackup()) return false;
    const restored = await readRestored(this.folder);
    this.#backup = restored && { last: restored.last, hadOthers: !wasOnOneMachine(restored) };
    if (!await this.#mayUseBackup()) return false;
    this.#restored = restored;
    return true;
  }

  /**
   * Reports whether to found a store from the backup. Even a single-machine store may have gained remote members since,
   * so all nodes must be reachable.
   */
  async #mayUseBackup(): Promise<boolean> {
    if (this.#mayFound && await hasHeardCluster()) return true;
    if (this.#backup?.hadOthers) return false;
    if (await isAlone()) return true;
    if (!await hasHeardCluster() || (await nodes())?.every(({ state }) => state === "alive") !== true) return false;
    await this.links.refresh();
    return this.links.all().every(({ place }) => place === undefined);
  }
}
