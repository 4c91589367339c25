import { isLive, type Member } from "./member.ts";
import { shuffle } from "../../../base/mod.ts";

/**
 * Chooses the next member to probe, round-robin in an order that is reshuffled after each pass. So a node detects a
 * crash within 2n - 1 probes, which purely random choice would not guarantee (SWIM, section 4.3).
 */
export class ProbeOrder {
  #order: Member[] = [];
  #position = 0;

  constructor(
    private readonly membersMax: number,
    private readonly random: () => number,
    private readonly isMember: (member: Member) => boolean,
  ) {}

  /**
   * Inserts a new member at a random position. If it were appended, all nodes would probe it at once and then not for a
   * long time.
   */
  add(member: Member): void {
    if (this.#order.length >= 2 * this.membersMax) this.#shuffle();
    const place = Math.floor(this.random() * (this.#order.length + 1));
    const moved = this.#order[place];
    this.#order[place] = member;
    if (moved !== undefined) this.#order.push(moved);
  }

  /** The next live member; undefined when there is none. */
  next(): Member | undefined {
    for (let rounds = 0; rounds < 2; rounds++) {
      while (this.#position < this.#order.length) {
        const member = this.#order[this.#position++]!;
        if (isLive(member) && this.isMember(member)) return member;
      }
      this.#shuffle();
    }
    return undefined;
  }

  /** Reshuffles the order, and drops former members. */
  #shuffle(): void {
    this.#order = shuffle(this.#order.filter(this.isMember), this.random);
    this.#position = 0;
  }
}
