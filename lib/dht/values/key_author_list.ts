import { type KeyPair, keyPairOfSeed, PUBLIC_KEY_BYTES } from "../../net/identity/mod.ts";
import { type Binary, decodeBencode, encodeBencode, type Item, nextSeq, toBinary } from "../core/mod.ts";
import { CRYPTOGRAPHY, type MultihomedDht, type Search, signItem } from "../network/mod.ts";
import { pieces } from "./value_encoding.ts";

/**
 * The maximum number of authors in a list: as many public keys as fit into an item. Beyond it, the oldest author is
 * dropped.
 */
export const AUTHORS_MAX = 31;
/** The maximum number of attempts to add an author when writers conflict. */
const ATTEMPTS_MAX = 3;

/**
 * The list of authors that have written a key, for readers that specify no author. It is a DHT item whose private key
 * is derived from the key's name, so anybody can write it. It is only a hint: the values themselves are signed by their
 * authors.
 */
export class KeyAuthorList {
  readonly #owner: KeyPair;

  constructor(private readonly network: MultihomedDht, key: string) {
    this.#owner = keyPairOfSeed(Bun.SHA256.hash(`cell dht authors 1 ${key}`) as Uint8Array);
  }

  async read(): Promise<Binary[]> {
    return (await this.#search("read")).authors;
  }

  /**
   * Adds an author to the list, and resolves to the DHT item that must stay published. Resolves to undefined if the
   * author cannot be added because a writer has set the item's sequence number to its maximum.
   */
  async add(author: Binary): Promise<Item | undefined> {
    for (let attempt = 1;; attempt++) {
      const { search, authors } = await this.#search("write");
      const before = search.item?.key === undefined ? undefined : search.item;
      const isListed = before !== undefined && authorsIn(before).includes(author);
      const value = encodeBencode([...new Set([...authors, author])].slice(-AUTHORS_MAX).join(""));
      const seq = nextSeq(before?.seq ?? 0);
      if (seq === undefined) return isListed ? before : undefined;
      const item = isListed ? before : signItem(this.#owner, "", seq, value);
      const { refusals } = await search.put(item);
      if (!refusals.includes(302) || attempt === ATTEMPTS_MAX) return item;
    }
  }

  /**
   * Returns the union of all versions of the list, since concurrent writers can leave different versions on the storing
   * nodes.
   */
  async #search(purpose: "read" | "write"): Promise<{ search: Search; authors: Binary[] }> {
    const authors = new Set<Binary>();
    const onItem = (item: Item): void => authorsIn(item).forEach((author) => authors.add(author));
    const target = CRYPTOGRAPHY.sha1(toBinary(this.#owner.publicKey));
    const search = await this.network.search({ target, salt: "", purpose, onItem });
    return { search, authors: [...authors].slice(-AUTHORS_MAX) };
  }
}

function authorsIn({ value }: Item): Binary[] {
  const keys = decodeBencode(value);
  return typeof keys === "string" && keys.length % PUBLIC_KEY_BYTES === 0 ? pieces(keys, PUBLIC_KEY_BYTES) : [];
}
