import { addCount, formatPublicKey, parsePublicKey } from "../../base/mod.ts";
import { verifyRaw } from "../../net/identity/mod.ts";

/** The maximum number of guests at one address. */
export const ADDRESS_GUESTS_MAX = 8;

/** The facts that decide whether a guest keeps its seat. */
export interface Seat {
  readonly author: string;
  readonly network: string;
  /** The guest's key, if the guest has proved it. */
  readonly key: string | undefined;
}

/** For whom a relay has seats. */
export interface Seating {
  readonly authors: readonly string[];
  /** By author: the keys of the vouched hosts, as far as this machine has the history. */
  readonly vouched: ReadonlyMap<string, readonly string[]>;
  readonly guestsMax: number;
}

/**
 * Returns the guests that keep their seats, the strongest claim first. `guests` has the oldest first. Vouched hosts come
 * first, with one seat for a key. Addresses share the rest evenly, so a few of them cannot lock out a new lender.
 */
export function seated<Guest extends Seat>(guests: readonly Guest[], seating: Seating): Guest[] {
  const welcome = guests.filter(({ author }) => seating.authors.includes(author));
  const vouched = welcome.filter(({ author, key }) => key !== undefined && seating.vouched.get(author)?.includes(key));
  const first = new Set(Map.groupBy(vouched, ({ author, key }) => `${author} ${key}`).values().map(([one]) => one!));
  const seatsAt = new Map<string, number>();
  return [...new Set([...first, ...welcome])].flatMap((guest) => {
    addCount(seatsAt, guest.network, 1);
    const place = seatsAt.get(guest.network)!;
    return place > ADDRESS_GUESTS_MAX ? [] : [{ guest, rank: first.has(guest) ? 0 : place }];
  }).sort((a, b) => a.rank - b.rank).slice(0, seating.guestsMax).map(({ guest }) => guest);
}

/** The bytes that a guest signs. They name the relay's key, so that a relay cannot pose as its guest at another one. */
export function seatRequest(relayKey: string, author: string): Uint8Array {
  return Buffer.from(`cell relay seat 1\n${relayKey}\n${author}`);
}

/** Returns `key` in its usual form if it has signed `request`. Throws INVALID_ARGUMENT if it is no key. */
export function provedKey(key: string, request: Uint8Array, signature: Uint8Array): string | undefined {
  const publicKey = parsePublicKey(key);
  return verifyRaw(publicKey, request, signature) ? formatPublicKey(publicKey) : undefined;
}
