import { toCellError } from "../../base/mod.ts";
import type { KeyValueStore } from "../kv/mod.ts";
import {
  chosenGroup,
  clusterId,
  decideStore,
  isAlone,
  newGroupName,
  readStoreRecord,
  restoredFolders,
  type StoreRecord,
} from "../identity/mod.ts";
import type { MemberLinks } from "./member_links.ts";
import type { WholeStore } from "../replica/mod.ts";
import { readRestored, wasOnOneMachine } from "./restored_backup.ts";

const NO_STORE = "there is no store yet: cell deploy consensus founds it";
const WAITS_FOR_OTHERS = "this member came back from a backup, and waits for the others of its store. " +
  "If they are gone for good, cell deploy consensus makes a new store of the backup";

/** Looks for the store that the members of this machine belong to, and decides for a new one where that is safe. */
export class StoreDiscovery {
  #diagnosis = NO_STORE;
  #mayFound = false;
  #restored: WholeStore | undefined;
  /** Whether the store of the backup had members on other machines. */
  #hadOthers = false;

  /** `ownId` names the member that looks. */
  constructor(
    private readonly folder: string,
    private readonly links: MemberLinks,
    private readonly ownId: (founder?: string) => Promise<string>,
  ) {}

  /** Why there is no store. */
  get diagnosis(): string {
    return this.#diagnosis;
  }

  /** The keys and values that a backup has brought back, for the founder of a store; undefined if there are none. */
  async takeRestored(): Promise<KeyValueStore | undefined> {
    // Read once: meanwhile another process may be reading the folders.
    const restored = this.#restored ?? await readRestored(this.folder);
    this.#restored = undefined;
    return restored?.store;
  }

  /** An operator wants a new store if there is none. */
  allowFounding(): void {
    this.#mayFound = true;
  }

  /** Polls once. Undefined while it is not known which store it is; `diagnosis` says why. */
  async poll(): Promise<StoreRecord | undefined> {
    // Another process of this machine may have decided.
    const known = readStoreRecord(this.folder) ?? await this.#findOthers();
    if (known !== undefined) return await this.#isReady(known) ? known : undefined;
    try {
      if (!await this.#isFounder()) return undefined;
      const founder = await this.ownId();
      const decided = decideStore(this.folder, { group: newGroupName(await clusterId()), founder });
      // Another process was first: the next poll finds what it has decided.
      if (decided.founder === founder) return decided;
      this.#restored = undefined;
      return undefined;
    } catch (error) {
      const { message } = toCellError(error);
      const advice = `To begin without it, move the members' folders in ${this.folder} away`;
      // Where there is no backup, the disk may have no space for a new store.
      const isRestored = restoredFolders(this.folder).length > 0;
      this.#diagnosis = isRestored ? `the store of the backup cannot be read: ${message} ${advice}` : message;
      return undefined;
    }
  }

  /** Whoever founds a store of a backup needs that until the store is there. */
  async #isReady({ group, founder }: StoreRecord): Promise<boolean> {
    if (restoredFolders(this.folder).length === 0 || this.links.led(group).length > 0) return true;
    return await this.ownId(founder) === founder;
  }

  async #findOthers(): Promise<StoreRecord | undefined> {
    const others = this.links.answering().map(({ introduction }) => introduction).filter(({ group }) =>
      group !== undefined
    );
    const led = others.filter(({ leader }) => leader !== undefined);
    // What a backup has brought back may be all that is left, if the others have no majority any more.
    const mayFollow = led.length > 0 || restoredFolders(this.folder).length === 0;
    if (others.length === 0 || !mayFollow) return undefined;
    const groups = (led.length > 0 ? led : others).map(({ group }) => group!);
    return decideStore(this.folder, { group: chosenGroup(groups, await clusterId())! });
  }

  /** Nobody founds a store while the members of an older one may only be out of reach, unless an operator says so. */
  async #isFounder(): Promise<boolean> {
    const isRestored = restoredFolders(this.folder).length > 0;
    this.#diagnosis = isRestored ? WAITS_FOR_OTHERS : NO_STORE;
    if (!this.#mayFound && (this.#hadOthers || !await isAlone())) return false;
    if (!isRestored) return true;
    const restored = await readRestored(this.folder);
    this.#hadOthers = restored !== undefined && !wasOnOneMachine(restored);
    if (this.#hadOthers && !this.#mayFound) return false;
    this.#restored = restored;
    return true;
  }
}
