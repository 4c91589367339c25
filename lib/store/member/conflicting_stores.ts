import { CellError } from "../../base/mod.ts";
import { currentCall, ownRefusal } from "../../rpc/mod.ts";
import {
  chosenGroup,
  clusterId,
  isAlone,
  isRecoveryOf,
  isSuccessor,
  noteReplacement,
  readStoreRecord,
} from "../identity/mod.ts";
import type { MemberLinks } from "./member_links.ts";

/**
 * Detects other stores with the same service name. They arise when machines that each had a store join one cluster, or
 * when two authorities each found a store before they meet. All clients of the cluster use one of the stores. The
 * others keep their data, but refuse clients until an operator removes them.
 */
export class ConflictingStores {
  #isReplaced: boolean;
  /** The members of other stores that either have a leader or were created to replace an earlier store. */
  #found: readonly string[] = [];

  constructor(private readonly folder: string, private readonly links: MemberLinks) {
    this.#isReplaced = readStoreRecord(folder)?.replacedBy !== undefined;
  }

  /**
   * Whether clients must use another store instead of this one. It stays true while that store is unreachable, until
   * this node leaves the cluster.
   */
  get isReplaced(): boolean {
    return this.#isReplaced;
  }

  /** A warning about the conflict for the operator; undefined if there is no other store. */
  get warning(): string | undefined {
    if (this.#isReplaced) return REPLACED;
    if (this.#found.length === 0) return undefined;
    const where = this.#found.join(", ");
    return `${where} has a store of its own, and clients use this one: what was written there is not here. On that node, ${ENDING}`;
  }

  /** Looks for other stores; call it every second. Returns the store that clients use, if that is not `group`. */
  async check(group: string): Promise<string | undefined> {
    const conflicting = this.links.answering().filter(({ introduction: { group: other, leader } }) =>
      other !== undefined && other !== group && (leader !== undefined || isSuccessor(other))
    );
    this.#found = conflicting.map(({ endpoint }) => endpoint);
    if (conflicting.length === 0) {
      if (this.#isReplaced && await isAlone()) this.#note(group, undefined);
      return undefined;
    }
    const groups = [group, ...conflicting.map(({ introduction }) => introduction.group!)];
    const chosen = chosenGroup(groups, await clusterId());
    const replacedBy = chosen === group ? undefined : chosen;
    if (replacedBy !== undefined && isRecoveryOf(replacedBy, group)) return replacedBy;
    if ((replacedBy !== undefined) !== this.#isReplaced) this.#note(group, replacedBy);
    return replacedBy;
  }

  /** Clears the conflict after this member has switched to another store. */
  reset(): void {
    this.#isReplaced = false;
    this.#found = [];
  }

  /**
   * Throws if clients must use another store. Remote clients get an error that makes them retry elsewhere. Local
   * clients get an explanation, since they may have written to this store before.
   */
  assertChosen(): void {
    if (!this.#isReplaced) return;
    if (currentCall()?.caller.node === undefined) throw new CellError("FAILED_PRECONDITION", REPLACED);
    throw ownRefusal(new CellError("UNAVAILABLE", "this member belongs to another store than the cluster's"));
  }

  #note(group: string, replacedBy: string | undefined): void {
    noteReplacement(this.folder, group, replacedBy);
    this.#isReplaced = replacedBy !== undefined;
  }
}

const ENDING = "`cell consensus snapshot save old.snapshot` saves it, and `cell rm consensus` ends it";
const REPLACED =
  "this node has a store of its own, and clients use another one, that of the cluster: what was written here is " +
  `not there. ${ENDING}`;
