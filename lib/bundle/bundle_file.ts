import { createCipheriv, createDecipheriv, createHash, randomBytes } from "node:crypto";
import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { ByteReader, ByteWriter, CellError, MIB, orThrow } from "../base/mod.ts";
import { SealKey } from "../fleet/artifacts/mod.ts";
import { ArchiveReader, PREFIX_BYTES } from "../package/store/mod.ts";
import { BUNDLE_MAGIC } from "../service/agent_api/mod.ts";

const MAGIC = new TextEncoder().encode(BUNDLE_MAGIC);
const FORMAT = 1;
const HEADER_BYTES_MAX = 1 * MIB;
/** The maximum size of a frame's content. The declarations of all handlers are the largest. */
const CONTENT_BYTES_MAX = 32 * MIB;
const NAME_LENGTH_MAX = 128;
const SIGNATURE_BYTES = 64;
const KEY_BYTES = 32;
const TAG_BYTES = 16;
const ALGORITHM = "aes-256-gcm";
/** The size of the last frame, which has no content. Without it, a bundle that was cut short would look whole. */
export const END_BYTES: number = PREFIX_BYTES + TAG_BYTES;

/** The clear text at the start of a bundle. */
export interface Header {
  readonly cluster: string;
  readonly receiver: { readonly id: string; readonly name: string };
  /** The sender's certificate, and the signed list of roots that vouches for it. */
  readonly certificate: Uint8Array;
  readonly roots: Uint8Array;
}

/** Encodes one bundle: `start`, then any number of `frame`, then `end`. */
export class BundleWriter {
  readonly start: Uint8Array;
  readonly #frames: FrameCipher;

  /** `sealKey` is the receiver's public key. Throws FAILED_PRECONDITION if it is unusable. */
  constructor(header: Header, sealKey: Uint8Array, sign: (bytes: Uint8Array) => Uint8Array) {
    const key = randomBytes(KEY_BYTES);
    const wrapped = SealKey.wrap(key, sealKey);
    if (wrapped === undefined) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `${header.receiver.name} has published no key to encrypt a bundle for`,
      );
    }
    const fields = new ByteWriter().ascii(header.cluster).ascii(header.receiver.id).ascii(header.receiver.name)
      .block(header.certificate).block(header.roots).block(wrapped).finish();
    const signed = Buffer.concat([MAGIC, Uint8Array.of(FORMAT), prefixed(fields)]);
    this.start = Buffer.concat([signed, sign(signed)]);
    this.#frames = new FrameCipher(key, signed);
  }

  /** Encrypts content that `compress` has returned. */
  frame(compressed: Uint8Array): Uint8Array {
    return prefixed(this.#frames.encrypt(compressed));
  }

  end(): Uint8Array {
    return this.frame(new Uint8Array());
  }
}

/** Compresses the content of a frame. The frame will have `END_BYTES` more. */
export function compress(content: Uint8Array): Uint8Array {
  return zstdCompressSync(content);
}

/**
 * Yields the content of each frame. `verifierOf` gets the header first: it throws to refuse the bundle, or returns a check
 * of the sender's signature. Throws INVALID_ARGUMENT for any damage, at the place where it is found.
 */
export async function* readBundle(
  bytes: AsyncIterable<Uint8Array>,
  key: SealKey,
  verifierOf: (header: Header) => (signed: Uint8Array, signature: Uint8Array) => boolean,
): AsyncGenerator<Uint8Array, void, void> {
  await using reader = new ArchiveReader(bytes, undefined, { attempt: "importing the bundle", advice: DAMAGE_ADVICE });
  const take = async (name: string, count: number): Promise<Uint8Array> =>
    Buffer.concat(await Array.fromAsync(reader.chunks(name, count)));
  const whole = (name: string, bytesMax: number): Promise<Uint8Array> =>
    reader.whole(name, bytesMax).catch((error: unknown) => {
      throw error instanceof CellError && error.code === "RESOURCE_EXHAUSTED" ? damaged(`${name} is too long`) : error;
    });
  const opening = await take("its start", MAGIC.length + 1);
  if (Buffer.compare(opening.subarray(0, -1), MAGIC) !== 0) {
    throw new CellError("INVALID_ARGUMENT", "this file is no bundle. cell bundle export makes one");
  }
  if (opening.at(-1) !== FORMAT) {
    const message = `the bundle has format ${opening.at(-1)}, and this cell reads ${FORMAT}. Upgrade this node`;
    throw new CellError("FAILED_PRECONDITION", message);
  }
  const fields = await whole("its header", HEADER_BYTES_MAX);
  const signed = Buffer.concat([opening, prefixed(fields)]);
  const signature = await take("its signature", SIGNATURE_BYTES);
  const { wrapped, ...header } = decodeHeader(fields);
  if (!verifierOf(header)(signed, signature)) throw damaged("its header is not signed by its sender");
  const frameKey = key.unwrap(wrapped);
  if (frameKey === undefined) {
    const message =
      "the bundle is encrypted for an earlier key of this node. Export a bundle for its sender, so that the sender learns the new key";
    throw new CellError("FAILED_PRECONDITION", message);
  }
  const frames = new FrameCipher(frameKey, signed);
  for (let content; (content = frames.decrypt(await whole("a frame", 2 * CONTENT_BYTES_MAX))).length > 0;) {
    yield decompress(content);
  }
  await reader.end();
}

const DAMAGE_ADVICE = "Nothing of it was applied. Copy it again, or import the next bundle, which repeats its content.";

function damaged(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `the bundle is damaged: ${why}. ${DAMAGE_ADVICE}`);
}

function decompress(frame: Uint8Array): Uint8Array {
  const unpack = () => zstdDecompressSync(frame, { maxOutputLength: CONTENT_BYTES_MAX });
  return orThrow(unpack, ({ message }) => damaged(`a frame cannot be unpacked (${message})`));
}

function decodeHeader(fields: Uint8Array): Header & { readonly wrapped: Uint8Array } {
  try {
    const reader = new ByteReader(fields);
    const name = (what: string): string => reader.ascii(NAME_LENGTH_MAX, what);
    const block = (what: string): Uint8Array => reader.block(HEADER_BYTES_MAX, what);
    const cluster = name("the cluster");
    const receiver = { id: name("the receiver"), name: name("the receiver's name") };
    const header = {
      cluster,
      receiver,
      certificate: block("a certificate"),
      roots: block("roots"),
      wrapped: block("a key"),
    };
    reader.finish("the header");
    return header;
  } catch (error) {
    throw damaged((error as Error).message);
  }
}

function prefixed(bytes: Uint8Array): Uint8Array {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(bytes.length);
  return Buffer.concat([prefix, bytes]);
}

/**
 * Encrypts or decrypts the frames of one bundle in their order. The nonce is the frame's number, so no frame can be left
 * out or moved. Each frame also covers the header, so no other member can put its own signature before them.
 */
class FrameCipher {
  readonly #headerHash: Uint8Array;
  #count = 0;

  constructor(private readonly key: Uint8Array, header: Uint8Array) {
    this.#headerHash = createHash("sha256").update(header).digest();
  }

  encrypt(text: Uint8Array): Uint8Array {
    const cipher = createCipheriv(ALGORITHM, this.key, this.#nextNonce()).setAAD(this.#headerHash);
    return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]);
  }

  decrypt(frame: Uint8Array): Uint8Array {
    const cipher = createDecipheriv(ALGORITHM, this.key, this.#nextNonce(), { authTagLength: TAG_BYTES });
    try {
      cipher.setAAD(this.#headerHash).setAuthTag(frame.subarray(-TAG_BYTES));
      return Buffer.concat([cipher.update(frame.subarray(0, -TAG_BYTES)), cipher.final()]);
    } catch {
      throw damaged(`frame ${this.#count} has changed`);
    }
  }

  #nextNonce(): Uint8Array {
    const nonce = Buffer.alloc(12);
    nonce.writeUInt32BE(this.#count++, 8);
    return nonce;
  }
}
