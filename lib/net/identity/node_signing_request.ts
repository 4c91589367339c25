import { CellError } from "../../base/mod.ts";
import { type KeyPair, PUBLIC_KEY_BYTES, SIGNATURE_BYTES, signRaw, verifyRaw } from "./key_pair.ts";
import { assertNodeName } from "./node_name.ts";

const LABEL = Buffer.from("cell node request 1\0");
const NAME_BYTES_MAX = 63;

/** The maximum size of a node's signing request. */
export const NODE_REQUEST_BYTES_MAX = PUBLIC_KEY_BYTES + NAME_BYTES_MAX + SIGNATURE_BYTES;

/**
 * Creates a node's certificate signing request: the public key (32 bytes), the name, and a signature over both (64
 * bytes) that proves possession of the key. Throws INVALID_ARGUMENT for an invalid name.
 */
export function createNodeRequest(key: KeyPair, name: string): Uint8Array {
  assertNodeName(name);
  const content = Buffer.concat([key.publicKey, Buffer.from(name)]);
  return Buffer.concat([content, signRaw(key, Buffer.concat([LABEL, content]))]);
}

/** Reads a request and checks that its sender has the key. Throws INVALID_ARGUMENT. */
export function readNodeRequest(request: Uint8Array): { readonly publicKey: Uint8Array; readonly name: string } {
  const nameEnd = request.length - SIGNATURE_BYTES;
  if (nameEnd <= PUBLIC_KEY_BYTES || request.length > NODE_REQUEST_BYTES_MAX) {
    const bytesMin = PUBLIC_KEY_BYTES + 1 + SIGNATURE_BYTES;
    throw unreadable(`expected ${bytesMin} to ${NODE_REQUEST_BYTES_MAX} bytes, found ${request.length}`);
  }
  const content = request.subarray(0, nameEnd);
  const publicKey = Uint8Array.from(content.subarray(0, PUBLIC_KEY_BYTES));
  if (!verifyRaw(publicKey, Buffer.concat([LABEL, content]), request.subarray(nameEnd))) {
    throw unreadable("it is not signed with the key that it wants certified");
  }
  const name = Buffer.from(content.subarray(PUBLIC_KEY_BYTES)).toString("latin1");
  assertNodeName(name);
  return { publicKey, name };
}

function unreadable(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `reading a node's request: ${why}`);
}
