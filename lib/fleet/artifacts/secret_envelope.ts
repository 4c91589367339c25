import { randomBytes } from "node:crypto";
import { ByteReader, ByteWriter, MalformedError } from "../../base/mod.ts";
import { SEALED_FILE_BYTES_MAX } from "../../cluster/peer_api/mod.ts";
import { decrypt, encrypt, KEY_BYTES } from "./cipher.ts";
import { hashOf } from "./content_hash.ts";
import { SealKey, WRAPPED_BYTES } from "./node_seal_key.ts";

/**
 * The maximum number of nodes that can decrypt one envelope (an encrypted value). Even with the longest names and text,
 * the envelope fits into `SEALED_FILE_BYTES_MAX`.
 */
export const READERS_MAX = 2048;

const FORMAT = 1;
const NAME_LENGTH_MAX = 128;
/** Plaintexts are padded to a multiple of this size, to hide the length of a password. */
const PADDING_BYTES = 64;
const LENGTH_BYTES = 4;

/** A node for which settings can be encrypted. */
export interface Reader {
  readonly id: string;
  readonly name: string;
  /** The node's X25519 public key, taken from the node's signed record. */
  readonly sealKey: Uint8Array;
}

/** The key of an envelope, wrapped for one reader. */
interface Grant extends Reader {
  readonly wrapped: Uint8Array;
}

/**
 * One encrypted text of a service, with its key wrapped for each node that may read it. The id covers the service, the
 * ciphertext and a hash of the key, so a reader can verify the key that it receives. The id does not cover the readers,
 * since more may be added.
 */
export class Envelope {
  readonly id: string;
  readonly #grants = new Map<string, Grant>();

  private constructor(readonly service: string, private readonly keyHash: string, readonly ciphertext: Uint8Array) {
    this.id = hashOf(this.#head().finish());
  }

  /** Encrypts a text with a new key. Yields to the event loop between readers. */
  static async seal(service: string, text: string, readers: readonly Reader[]): Promise<Envelope> {
    const key = randomBytes(KEY_BYTES);
    const bytes = new TextEncoder().encode(text);
    const padded = new Uint8Array(Math.ceil((LENGTH_BYTES + bytes.length) / PADDING_BYTES) * PADDING_BYTES);
    padded.set(new ByteWriter().block(bytes).finish());
    const envelope = new Envelope(service, hashOf(key), encrypt(key, padded));
    for (const reader of readers) {
      envelope.#grant(key, reader);
      await new Promise((resolve) => setImmediate(resolve));
    }
    return envelope;
  }

  /** Decodes an envelope. Throws `MalformedError`. */
  static decode(bytes: Uint8Array): Envelope {
    const reader = new ByteReader(bytes);
    const format = reader.uint8("the format");
    if (format !== FORMAT) throw new MalformedError(`a box has format ${format}, expected ${FORMAT}`);
    const envelope = new Envelope(
      reader.ascii(NAME_LENGTH_MAX, "the service"),
      reader.hex(KEY_BYTES, "the hash of the key"),
      reader.blockCopy(SEALED_FILE_BYTES_MAX, "the ciphertext"),
    );
    for (let count = reader.uint16("the number of readers"); count > 0; count--) {
      envelope.#add({
        id: reader.ascii(NAME_LENGTH_MAX, "a reader's id"),
        name: reader.ascii(NAME_LENGTH_MAX, "a reader's name"),
        sealKey: reader.fill(new Uint8Array(KEY_BYTES), "a reader's key"),
        wrapped: reader.fill(new Uint8Array(WRAPPED_BYTES), "a wrapped key"),
      });
    }
    reader.finish("a box");
    return envelope;
  }

  /** Every node that has been given the key. */
  get readers(): readonly Reader[] {
    return [...this.#grants.values()];
  }

  encode(): Uint8Array {
    const writer = this.#head().uint16(this.#grants.size);
    for (const { id, name, sealKey, wrapped } of this.#grants.values()) {
      writer.ascii(id).ascii(name).raw(sealKey).raw(wrapped);
    }
    return writer.finish();
  }

  /** Decrypts the text. Returns undefined unless the envelope was sealed for `own`. */
  open(own: SealKey): string | undefined {
    const key = this.#keyFor(own);
    const padded = key && decrypt(key, this.ciphertext);
    return padded &&
      new TextDecoder("utf-8", { ignoreBOM: true }).decode(
        new ByteReader(padded).block(SEALED_FILE_BYTES_MAX, "a text"),
      );
  }

  /** Whether a grant names this public key. Only its owner can tell whether the grant is sound. */
  isSealedFor(publicKey: Uint8Array): boolean {
    return this.#grants.values().some(({ sealKey }) => Buffer.compare(sealKey, publicKey) === 0);
  }

  /** Wraps the envelope's key for `reader`, if `own` can unwrap it. Returns whether it did. */
  shareWith(reader: Reader, own: SealKey): boolean {
    const key = this.#keyFor(own);
    return key !== undefined && this.#grant(key, reader);
  }

  /**
   * Adds the readers of another copy of this envelope, and returns whether anything changed. On a conflict, the grant
   * that `own` can unwrap wins.
   */
  merge(other: Envelope, own: SealKey): boolean {
    const isOpenedByOther = this.#keyFor(own) === undefined && other.#keyFor(own) !== undefined;
    let isChanged = false;
    for (const grant of other.#grants.values()) {
      const isWanted = !this.#grants.has(grant.id) || (isOpenedByOther && isFor(grant, own));
      if (isWanted && this.#add(grant)) isChanged = true;
    }
    return isChanged;
  }

  #keyFor(own: SealKey): Uint8Array | undefined {
    for (const grant of this.#grants.values()) {
      const key = isFor(grant, own) ? own.unwrap(grant.wrapped) : undefined;
      if (key !== undefined && hashOf(key) === this.keyHash) return key;
    }
    return undefined;
  }

  #grant(key: Uint8Array, { id, name, sealKey }: Reader): boolean {
    const wrapped = SealKey.wrap(key, sealKey);
    return wrapped !== undefined && this.#add({ id, name, sealKey, wrapped });
  }

  #add(grant: Grant): boolean {
    if (this.#grants.size >= READERS_MAX && !this.#grants.has(grant.id)) return false;
    this.#grants.set(grant.id, grant);
    return true;
  }

  #head(): ByteWriter {
    return new ByteWriter().uint8(FORMAT).ascii(this.service).hex(this.keyHash).block(this.ciphertext);
  }
}

function isFor(grant: Grant, own: SealKey): boolean {
  return Buffer.compare(grant.sealKey, own.publicKey) === 0;
}
