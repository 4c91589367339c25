import { backoffMs, formatAddress, MINUTE, SECOND, setBounded } from "../../../base/mod.ts";
import { type Contact, formatContact, parseContact } from "./contact_address.ts";

/** The maximum number of nodes remembered for the next start. */
export const REMEMBERED_MAX = 16;
/** The maximum number of contacts, counting seeds and remembered nodes. */
export const CONTACTS_MAX = 64;
const FIRST_DIAL_MS = 500;
const DIAL_ALONE_MS = 30 * SECOND;
const DIAL_MS = MINUTE;
/** The random variation of a dial delay, as a fraction of the delay. */
const JITTER = 0.2;

/**
 * Returns the delay after dialing round `tries` (from 1). A node that is alone backs off exponentially. Otherwise it
 * dials the seeds that are not live members once a minute.
 */
export function dialDelayMs(tries: number, isAlone: boolean, chance: number): number {
  const delayMs = isAlone ? backoffMs(tries, FIRST_DIAL_MS, DIAL_ALONE_MS) : DIAL_MS;
  return delayMs * (1 - JITTER / 2 + JITTER * chance);
}

/** The addresses that this node dials to find its cluster: the configured seeds, and nodes that it has met before. */
export class ContactList {
  readonly #seeds: readonly Contact[];
  /** The nodes met before, by formatted address, most recent last. */
  readonly #met = new Map<string, Contact>();

  /** Ignores malformed contacts, since they come from a user-edited file or from another node. */
  constructor(seeds: readonly string[], remembered: readonly string[]) {
    this.#seeds = seeds.flatMap((text) => parseContact(text) ?? []).slice(0, CONTACTS_MAX - REMEMBERED_MAX);
    this.add(remembered.slice(0, REMEMBERED_MAX));
  }

  /** Adds `contacts` as the most recently met nodes. */
  add(contacts: readonly string[]): void {
    for (const text of contacts) {
      const contact = parseContact(text);
      if (contact !== undefined) this.#meet(contact);
    }
  }

  /** Records the contacts of the current members. Returns whether the list changed. */
  meet(contacts: readonly Contact[]): boolean {
    const before = this.remembered();
    for (const contact of contacts) this.#meet(contact);
    const after = new Set(this.remembered());
    return before.length !== after.size || before.some((text) => !after.has(text));
  }

  /** Whether the list is full of live members. Replacing one of them would cost a write and gain nothing. */
  isFullOf(isMemberAt: (address: string) => boolean): boolean {
    return this.#met.size === REMEMBERED_MAX &&
      this.#met.values().every(({ gossip }) => isMemberAt(formatAddress(gossip.host, gossip.port)));
  }

  /** Forgets the node that was met at this HOST:NODEPORT. */
  forget(address: string): void {
    for (const [text, { gossip, nodePort }] of this.#met) {
      if (nodePort !== undefined && formatAddress(gossip.host, nodePort) === address) this.#met.delete(text);
    }
  }

  /** Returns the contacts to save for the next start, most recently met first. */
  remembered(): string[] {
    return [...this.#met.keys()].reverse();
  }

  /** Returns the contacts to dial: all of them if this node is alone, otherwise only the seeds. */
  contacts(isAlone: boolean): Contact[] {
    return isAlone ? [...this.#seeds, ...[...this.#met.values()].reverse()] : [...this.#seeds];
  }

  #meet(contact: Contact): void {
    const text = formatContact(contact);
    setBounded(this.#met, text, contact, REMEMBERED_MAX);
  }
}
