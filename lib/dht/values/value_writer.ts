import { CellError, KeyedMutex, mapConcurrent, Notifier, SECOND } from "../../base/mod.ts";
import { type KeyPair, readPrivateKey } from "../../net/identity/mod.ts";
import { KeyAuthorList } from "./key_author_list.ts";
import { type Binary, type Item, type MutableItem, nextSeq, toBinary, toHex, type WriteResult } from "../core/mod.ts";
import { CRYPTOGRAPHY, cutOff, type MultihomedDht, signItem } from "../network/mod.ts";
import { type RepublishList, TOMBSTONE_MS } from "./republish_list.ts";
import type { Stored, StoreRequest, Wanted } from "../role_api.ts";
import { encodeValue, TOMBSTONE } from "./value_encoding.ts";
import { authorOf, type ItemLocation, locationOf, LOOKUPS_AT_ONCE } from "./value_reader.ts";

/** The maximum number of attempts when a write conflicts with another write of the same key. */
const ATTEMPTS_MAX = 3;
/** The BEP 44 error codes for a write that lost to a newer write. */
const CONFLICTS: ReadonlySet<number> = new Set([301, 302]);

interface Written<Root> {
  readonly root: Root;
  readonly copies: number;
}

/** Stores and removes values, and has them republished. */
export class ValueWriter {
  /** Notified after each write. */
  readonly changes = new Notifier();
  /** Serializes the writes of each value. */
  readonly #writes = new KeyedMutex();

  constructor(
    private readonly network: MultihomedDht,
    private readonly publications: RepublishList,
    private readonly ownKey: KeyPair,
    private readonly log: (line: string) => void,
  ) {}

  /** See `store` of the service. */
  async store(request: StoreRequest): Promise<Stored> {
    const { key, cas, ttl_secs, single = false, plain_salt = false, unlisted = plain_salt } = request;
    if (key === undefined && cas !== undefined) {
      throw invalid("cas belongs to a key: an immutable value has no versions");
    }
    if (cas !== undefined && !(Number.isSafeInteger(cas) && cas >= 0)) {
      throw invalid(`cas: expected 0 or more, found ${cas}`);
    }
    const ttlMs = ttlMsOf(ttl_secs);
    const { root: value, chunks } = encodeValue(request.value, single);
    const author = this.#author(request.private_key);
    const wanted = key === undefined ? { hash: toHex(CRYPTOGRAPHY.sha1(value)) } : { key, plain_salt };
    const location = locationOf(wanted, toBinary(author.publicKey));
    const hash = toHex(location.target);
    return await this.#serialize(hash, async () => {
      this.publications.assertHeadroom(hash, chunks.length + 2);
      // Chunks come first, so that no reader finds an index without them.
      const parts = await mapConcurrent(chunks, LOOKUPS_AT_ONCE, (chunk) => this.#putImmutable(chunk));
      const [{ root, copies }, list] = await Promise.all([
        key === undefined ? this.#putImmutable(value) : this.#putMutable(author, location, value, cas),
        key === undefined || unlisted ? [] : this.#list(key, author),
      ]);
      const kept = [root, ...parts.map((part) => part.root), list].flat().map((item) => ({ item }));
      const untilMs = ttlMs && Date.now() + ttlMs;
      const tombstone = untilMs === undefined ? undefined : tombstoneOf(root, author);
      const fewest = Math.min(copies, ...parts.map((part) => part.copies));
      this.publications.set(hash, { kept, untilMs, tombstone }, fewest);
      return { hash, ...authorOf(root), copies: fewest, chunks: chunks.length };
    });
  }

  /** See `remove` of the service. */
  async remove(request: Wanted & { private_key?: string }): Promise<boolean> {
    const author = this.#author(request.private_key);
    const location = locationOf(request, toBinary(author.publicKey));
    const hash = toHex(location.target);
    if (request.key === undefined) return this.publications.delete(hash);
    return await this.#serialize(hash, async () => {
      const search = await this.network.search({ ...location, purpose: "read" });
      const item = search.item ?? this.publications.rootOf(hash);
      if (item === undefined && search.isInconclusive) throw cutOff();
      if (item === undefined || item.value === TOMBSTONE) return false;
      const { root, copies } = await this.#putMutable(author, location, TOMBSTONE, undefined);
      this.publications.set(hash, { kept: [{ item: root }], untilMs: Date.now() + TOMBSTONE_MS }, copies);
      return true;
    });
  }

  async #list(key: string, author: KeyPair): Promise<Item[]> {
    const list = await new KeyAuthorList(this.network, key).add(toBinary(author.publicKey));
    if (list !== undefined) return [list];
    this.log(`warn: somebody has frozen the list of authors of ${JSON.stringify(key)}: readers need --author`);
    return [];
  }

  async #putImmutable(value: Binary): Promise<Written<Item>> {
    const search = await this.network.search({ target: CRYPTOGRAPHY.sha1(value), salt: undefined, purpose: "write" });
    return { root: { value }, copies: copiesOf(await search.put({ value })) };
  }

  async #putMutable(
    author: KeyPair,
    location: ItemLocation,
    value: Binary,
    cas: number | undefined,
  ): Promise<Written<MutableItem>> {
    for (let attempt = 1;; attempt++) {
      const search = await this.network.search({ ...location, purpose: "write" });
      const found = search.item?.key === undefined ? undefined : search.item;
      const current = found === undefined || found.value === TOMBSTONE ? 0 : found.seq;
      if (cas !== undefined && cas !== current) throw conflict(`expected sequence number ${cas}, found ${current}`);
      // Also exceed this node's own last sequence number: the network may have lost that write, and a copy may
      // reappear.
      const own = this.publications.rootOf(toHex(location.target));
      const last = own?.key !== undefined && own.seq > (found?.seq ?? 0) ? own.seq : found?.seq ?? 0;
      const seq = nextSeq(last);
      if (seq === undefined) {
        throw new CellError(
          "FAILED_PRECONDITION",
          "storing a value: it has the last sequence number. Use another key.",
        );
      }
      const root = signItem(author, location.salt!, seq, value);
      const written = await search.put(root, cas === undefined || found === undefined ? undefined : found.seq);
      const conflicts = written.refusals.filter((code) => CONFLICTS.has(code)).length;
      if (conflicts === 0 || conflicts < written.copies) return { root, copies: copiesOf(written) };
      if (cas !== undefined || attempt === ATTEMPTS_MAX) throw conflict("another writer came first");
    }
  }

  #author(pem: string | undefined): KeyPair {
    return pem === undefined ? this.ownKey : readPrivateKey(pem);
  }

  #serialize<T>(name: string, write: () => Promise<T>): Promise<T> {
    return this.#writes.run(name, write).finally(() => this.changes.notify());
  }
}

/** Converts `ttl_secs` to milliseconds. Throws INVALID_ARGUMENT unless it is positive and finite. */
export function ttlMsOf(ttlSecs: number | undefined): number | undefined {
  if (ttlSecs === undefined) return undefined;
  if (ttlSecs > 0 && ttlSecs < Infinity) return ttlSecs * SECOND;
  throw invalid(`ttl_secs: expected more than 0, found ${ttlSecs}`);
}

/** Returns the number of copies written. Throws UNAVAILABLE if no node accepted the write. */
export function copiesOf({ copies, refusals }: WriteResult): number {
  if (copies > 0) return copies;
  const why = refusals.length === 0
    ? "none has answered"
    : `they refuse it with code ${[...new Set(refusals)].join(", ")}`;
  throw new CellError(
    "UNAVAILABLE",
    `no node of the DHT has taken it: ${why}. cell dht stats shows how many are known.`,
  );
}

/** Returns the signed tombstone for an item; undefined if the item is immutable or has the last sequence number. */
function tombstoneOf(root: Item, author: KeyPair): MutableItem | undefined {
  if (root.key === undefined) return undefined;
  const seq = nextSeq(root.seq);
  return seq === undefined ? undefined : signItem(author, root.salt, seq, TOMBSTONE);
}

function conflict(why: string): CellError {
  return new CellError("FAILED_PRECONDITION", `storing a value: ${why}`, { data: { conflict: true } });
}

function invalid(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", why);
}
