import { createCipheriv, createDecipheriv, createHmac, randomFillSync } from "node:crypto";

/** The salt of the Initial packets' keys in QUIC version 1 (RFC 9001, section 5.2). */
const SALT = Buffer.from("38762cf7f55934b34d179ae6a4c80cadccbb7f0a", "hex");
/** The offset of the destination id in a long header. The byte before it is its length (RFC 9000, section 17.2). */
const ID_AT = 6;
const TAG_BYTES = 16;

/**
 * Decrypts the first packet of a real client, which has no token. Returns a function that encrypts it again under a
 * random destination id, so that a server takes each copy for a new connection.
 */
export function initialPacketsLike(original: Uint8Array): () => Buffer {
  const packet = Buffer.from(original);
  const id = packet.subarray(ID_AT, ID_AT + packet[ID_AT - 1]!);
  // Skip the source id and the empty token. The length is a variable-length integer of two bytes.
  const lengthAt = ID_AT + id.length + 1 + packet[ID_AT + id.length]! + 1;
  const numberAt = lengthAt + 2;
  const end = numberAt + (packet.readUInt16BE(lengthAt) & 0x3fff);

  const keys = new InitialKeys(id);
  const mask = keys.headerMask(packet, numberAt);
  packet[0]! ^= mask[0]! & 0x0f;
  const header = packet.subarray(0, numberAt + (packet[0]! & 0x03) + 1);
  const number = xor(header.subarray(numberAt), mask.subarray(1));
  const decipher = createDecipheriv("aes-128-gcm", keys.key, keys.nonce(number));
  decipher.setAAD(header).setAuthTag(packet.subarray(end - TAG_BYTES, end));
  const frames = Buffer.concat([decipher.update(packet.subarray(header.length, end - TAG_BYTES)), decipher.final()]);

  return () => {
    const keys = new InitialKeys(randomFillSync(id));
    const cipher = createCipheriv("aes-128-gcm", keys.key, keys.nonce(number)).setAAD(header);
    const copy = Buffer.concat([header, cipher.update(frames), cipher.final(), cipher.getAuthTag()], packet.length);
    const mask = keys.headerMask(copy, numberAt);
    copy[0]! ^= mask[0]! & 0x0f;
    xor(copy.subarray(numberAt, header.length), mask.subarray(1));
    return copy;
  };
}

/** The keys of a client's Initial packets, which derive from the destination id (RFC 9001, section 5). */
class InitialKeys {
  readonly key: Buffer;
  readonly #secret: Buffer;

  constructor(id: Buffer) {
    this.#secret = expandLabel(createHmac("sha256", SALT).update(id).digest(), "client in", 32);
    this.key = expandLabel(this.#secret, "quic key", 16);
  }

  nonce(packetNumber: Buffer): Buffer {
    const nonce = expandLabel(this.#secret, "quic iv", 12);
    xor(nonce.subarray(-packetNumber.length), packetNumber);
    return nonce;
  }

  headerMask(packet: Buffer, numberAt: number): Buffer {
    const sample = packet.subarray(numberAt + 4, numberAt + 20);
    return createCipheriv("aes-128-ecb", expandLabel(this.#secret, "quic hp", 16), null).update(sample);
  }
}

/** HKDF-Expand-Label of TLS 1.3, for up to 32 bytes (RFC 8446, section 7.1). */
function expandLabel(secret: Buffer, label: string, bytes: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const info = Buffer.from([0, bytes, name.length, ...name, 0, 1]);
  return createHmac("sha256", secret).update(info).digest().subarray(0, bytes);
}

/** Changes `bytes` in place, and returns them. */
function xor(bytes: Buffer, mask: Buffer): Buffer {
  for (let index = 0; index < bytes.length; index++) bytes[index]! ^= mask[index]!;
  return bytes;
}
