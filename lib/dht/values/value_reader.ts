import { CellError, formatPublicKey, mapConcurrent, parsePublicKey } from "../../base/mod.ts";
import { KeyAuthorList } from "./key_author_list.ts";
import { type Binary, fromHex, type Id, type Item, targetOf, toBinary, toBytes, toHex } from "../core/mod.ts";
import { CRYPTOGRAPHY, cutOff, type MultihomedDht, type Search, utf8Of } from "../network/mod.ts";
import type { Found, Wanted } from "../role_api.ts";
import { decodeValue, TOMBSTONE } from "./value_encoding.ts";

/** The maximum number of concurrent lookups for the chunks or authors of one value. */
export const LOOKUPS_AT_ONCE = 8;
/** The maximum number of authors listed in an error. */
const AUTHORS_SHOWN_MAX = 5;

/** The DHT key and salt under which a value is stored. */
export interface ItemLocation {
  readonly target: Id;
  /** The salt of a mutable value; undefined for an immutable value. */
  readonly salt: Binary | undefined;
}

/** Reads a hash; undefined unless it is 40 hexadecimal digits. */
export function hashIn(text: string): Id | undefined {
  return /^[0-9a-f]{40}$/i.test(text) ? fromHex(text) : undefined;
}

/** The location of a key or hash. Throws INVALID_ARGUMENT unless exactly one is given. */
export function locationOf({ key, hash, author, plain_salt }: Wanted, self: Binary): ItemLocation {
  if (key !== undefined && hash === undefined) {
    const salt = plain_salt ? utf8Of(key) : CRYPTOGRAPHY.sha1(utf8Of(key));
    return { target: CRYPTOGRAPHY.sha1((author === undefined ? self : toBinary(parsePublicKey(author))) + salt), salt };
  }
  const target = hashIn(hash ?? "");
  if (target !== undefined && key === undefined) return { target, salt: undefined };
  const why = hash !== undefined && key === undefined
    ? `expected a hash of 40 hexadecimal digits, found ${JSON.stringify(hash.slice(0, 80))}`
    : `expected a key or a hash, found ${hash === undefined ? "neither" : "both"}`;
  throw new CellError("INVALID_ARGUMENT", why);
}

/** Finds values by key or hash. */
export class ValueReader {
  /** `self` is the node's own public key. */
  constructor(private readonly network: MultihomedDht, private readonly self: Binary) {}

  /** Returns a value's root item; undefined if there is none or it was removed. Throws like the service's `get`. */
  async root(wanted: Wanted): Promise<Item | undefined> {
    const { key, author, plain_salt } = wanted;
    const location = locationOf(wanted, this.self);
    if (key === undefined || author !== undefined || plain_salt) return rootsIn([await this.#read(location)])[0];
    const ofOthers = this.#readListed(key, location.salt!);
    // A failure of this lookup is irrelevant if this node has written the key itself.
    ofOthers.catch(() => {});
    const own = await this.#read(location);
    if (isRoot(own.item)) return own.item;
    const others = await ofOthers;
    const roots = rootsIn(others.length > 0 ? others : [own]);
    if (roots.length <= 1) return roots[0];
    const authors = roots.map((root) => authorOf(root).author!);
    const shown = authors.slice(0, AUTHORS_SHOWN_MAX).join(", ") + (authors.length > AUTHORS_SHOWN_MAX ? ", ..." : "");
    const message = `${authors.length} authors have the key ${JSON.stringify(key)}: ${shown}. Name one with --author.`;
    throw new CellError("FAILED_PRECONDITION", message, { data: { authors } });
  }

  /**
   * Reads the value of a root item, fetching its chunks. Throws DATA_LOSS if chunks are missing, and UNAVAILABLE if no
   * node answers.
   */
  async resolve(root: Item | undefined): Promise<Found | null> {
    const chunkAt = async (target: Id) => {
      const { item, isInconclusive } = await this.#read({ target, salt: undefined });
      if (isInconclusive) throw cutOff();
      return item?.value;
    };
    const value = root && await decodeValue(root.value, (hashes) => mapConcurrent(hashes, LOOKUPS_AT_ONCE, chunkAt));
    return value === undefined ? null : { value, hash: toHex(targetOf(root!, CRYPTOGRAPHY)), ...authorOf(root!) };
  }

  async #readListed(key: string, salt: Binary): Promise<Search[]> {
    const authors = (await new KeyAuthorList(this.network, key).read()).filter((author) => author !== this.self);
    const read = (author: Binary) => this.#read({ target: CRYPTOGRAPHY.sha1(author + salt), salt });
    return await mapConcurrent(authors, LOOKUPS_AT_ONCE, read);
  }

  #read(location: ItemLocation): Promise<Search> {
    return this.network.search({ ...location, purpose: "read" });
  }
}

function isRoot(item: Item | undefined): item is Item {
  return item !== undefined && item.value !== TOMBSTONE;
}

/**
 * Returns the root items that the searches found. Throws UNAVAILABLE if there are none and a search was inconclusive.
 */
function rootsIn(searches: readonly Search[]): Item[] {
  const roots = searches.map(({ item }) => item).filter(isRoot);
  if (roots.length === 0 && searches.some(({ isInconclusive }) => isInconclusive)) throw cutOff();
  return roots;
}

/** Returns the author and sequence number of a mutable item; an empty object for an immutable item. */
export function authorOf(item: Item): { author?: string; seq?: number } {
  return item.key === undefined ? {} : { author: formatPublicKey(toBytes(item.key)), seq: Number(item.seq) };
}
