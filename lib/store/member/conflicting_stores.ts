import { CellError } from "../../base/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { chosenGroup, clusterId, isAlone, noteReplacement, readStoreRecord } from "../identity/mod.ts";
import type { MemberLinks } from "./member_links.ts";

/**
 * Other stores under the same name: machines that each had one have joined one cluster, or two nodes with the authority's key have
 * founded one each, before they knew of each other. Clients of the whole cluster use one of them. The others keep what they have, and answer nobody until an operator ends them.
 */
export class ConflictingStores {
  #isReplaced: boolean;
  /** Members of other stores that have a leader. */
  #found: readonly string[] = [];

  constructor(private readonly folder: string, private readonly links: MemberLinks) {
    this.#isReplaced = readStoreRecord(folder)?.replacedBy !== undefined;
  }

  /** Whether clients are to use another store. That lasts while the other one is out of reach, and until the cluster is left. */
  get isReplaced(): boolean {
    return this.#isReplaced;
  }

  /** What an operator should know; undefined if there is no other store. */
  get warning(): string | undefined {
    if (this.#isReplaced) return REPLACED;
    if (this.#found.length === 0) return undefined;
    const where = this.#found.join(", ");
    return `${where} has a store of its own, and clients use this one: what was written there is not here. On that node, ${ENDING}`;
  }

  /** Checks which stores there are; to be called every second. */
  async check(group: string): Promise<void> {
    const conflicting = this.links.answering().filter(({ introduction }) =>
      introduction.group !== undefined && introduction.group !== group && introduction.leader !== undefined
    );
    this.#found = conflicting.map(({ endpoint }) => endpoint);
    if (conflicting.length > 0) {
      const chosen = chosenGroup(
        [group, ...conflicting.map(({ introduction }) => introduction.group!)],
        await clusterId(),
      );
      if ((chosen !== group) !== this.#isReplaced) this.#note(chosen === group ? undefined : chosen);
    } else if (this.#isReplaced && await isAlone()) this.#note(undefined);
  }

  /**
   * Throws if clients are to use another store. Those of other nodes find it by themselves. Those of this one may have written here
   * before, and have to know.
   */
  assertChosen(): void {
    if (!this.#isReplaced) return;
    if (currentCall()?.caller.node === undefined) throw new CellError("FAILED_PRECONDITION", REPLACED);
    throw new CellError("UNAVAILABLE", "this member belongs to another store than the cluster's", {
      data: { started: false },
    });
  }

  #note(replacedBy: string | undefined): void {
    noteReplacement(this.folder, replacedBy);
    this.#isReplaced = replacedBy !== undefined;
  }
}

const ENDING = "`cell consensus snapshot save old.snapshot` saves it, and `cell rm consensus` ends it";
const REPLACED =
  "this node has a store of its own, and clients use another one, that of the cluster: what was written here is " +
  `not there. ${ENDING}`;
