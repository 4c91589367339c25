import type { Entry } from "../log_entry.ts";
import type { Raft } from "../raft.ts";
import type { Write } from "../pending_disk_writes.ts";

/** The log of a member as it should be, put together from its writes, durable or not. */
interface Shadow {
  baseIndex: number;
  terms: number[];
  commitIndex: number;
}

/**
 * The properties that hold after every step (figure 3.2 of the thesis). Everything is seen from outside: what members
 * write, and how far they say that it is committed.
 */
export class Invariants {
  /** By index: the term of each entry that is committed, and in which term it was decided. */
  readonly #decided: { readonly term: number; readonly inTerm: number }[] = [{ term: 0, inTerm: 0 }];
  /** The entry of each index and term, with the term before it. */
  readonly #entries = new Map<string, string>();
  readonly #leaders = new Map<number, string>();
  readonly #shadows = new Map<string, Shadow>();
  /** The highest index that an answer to a client was based on. */
  #acknowledgedIndex = 0;

  get decidedIndex(): number {
    return this.#decided.length - 1;
  }

  get acknowledgedIndex(): number {
    return this.#acknowledgedIndex;
  }

  /** A member starts with this log. */
  onStart(id: string, baseIndex: number, baseTerm: number, entries: readonly Entry[], commitIndex: number): void {
    this.#shadows.set(id, { baseIndex, terms: [baseTerm, ...entries.map(({ term }) => term)], commitIndex });
  }

  onWrite(id: string, { chunks, entries }: Write): void {
    const shadow = this.#shadows.get(id)!;
    for (const { snapshot, isLast } of chunks) {
      if (!isLast) continue;
      Object.assign(shadow, { baseIndex: snapshot.index, terms: [snapshot.term], commitIndex: snapshot.index });
      this.#decide(id, snapshot.index, snapshot.term, Infinity);
    }
    for (const entry of entries) this.#append(id, shadow, entry);
  }

  /** Log matching: the same index and term have the same entry, after the same term. */
  #append(id: string, shadow: Shadow, { index, term, kind, data }: Entry): void {
    const at = index - shadow.baseIndex;
    if (index <= shadow.commitIndex && shadow.terms[at] !== term) {
      throw new Error(`log safety: ${id} replaces entry ${index}, which is committed`);
    }
    shadow.terms.length = at;
    shadow.terms.push(term);
    const content = `${shadow.terms[at - 1]} ${kind} ${data.toHex()}`;
    const name = `${index} ${term}`;
    const known = this.#entries.get(name);
    if (known === undefined) this.#entries.set(name, content);
    else if (known !== content) {
      throw new Error(`log matching: entry ${index} of term ${term} is not the same on ${id}`);
    }
  }

  /** After each step of a member; all that is in its log has been seen in writes. */
  check(id: string, raft: Raft): void {
    const shadow = this.#shadows.get(id)!;
    const { commitIndex } = raft;
    for (let index = shadow.commitIndex + 1; index <= commitIndex; index++) {
      const term = shadow.terms[index - shadow.baseIndex];
      if (term === undefined) throw new Error(`${id} says that entry ${index} is committed and does not have it`);
      this.#decide(id, index, term, raft.term);
    }
    // The loss that follows from this mistake needs two further crashes, which few storms have at the right moments.
    const hasDecided = raft.isLeader && this.#leaders.get(raft.term) === id && commitIndex > shadow.commitIndex;
    if (hasDecided && shadow.terms[commitIndex - shadow.baseIndex] !== raft.term) {
      throw new Error(`commit rule: ${id} commits entry ${commitIndex} without one of its term ${raft.term}`);
    }
    shadow.commitIndex = Math.max(shadow.commitIndex, commitIndex);
    if (raft.isLeader) this.#checkLeader(id, raft.term, shadow);
  }

  /** State machine safety: at one index, everybody decides the same. */
  #decide(id: string, index: number, term: number, inTerm: number): void {
    const decided = this.#decided[index];
    if (decided === undefined) this.#decided[index] = { term, inTerm };
    else if (decided.term !== term) {
      throw new Error(`state machine safety: entry ${index} is of term ${decided.term}, and for ${id} of term ${term}`);
    }
  }

  /**
   * Election safety: one leader in a term. Leader completeness: it has everything that was decided in earlier terms.
   */
  #checkLeader(id: string, term: number, { baseIndex, terms }: Shadow): void {
    const leader = this.#leaders.get(term);
    if (leader === id) return;
    if (leader !== undefined) throw new Error(`election safety: ${leader} and ${id} lead in term ${term}`);
    this.#leaders.set(term, id);
    const index = this.#decided.findLastIndex(({ inTerm }) => inTerm < term);
    if (index > baseIndex && terms[index - baseIndex] !== this.#decided[index]!.term) {
      throw new Error(`leader completeness: ${id} leads in term ${term} without entry ${index}`);
    }
  }

  /**
   * Linearizability, by the order of the log: an answer is based on a state that has everything on which any earlier
   * answer was based. `knownIndex` is `acknowledgedIndex` at the moment when the client asked.
   */
  onAnswer(what: string, index: number, knownIndex: number): void {
    if (index < knownIndex) throw new Error(`linearizability: ${what} misses entry ${knownIndex}; it knows ${index}`);
    this.#acknowledgedIndex = Math.max(this.#acknowledgedIndex, index);
  }
}
