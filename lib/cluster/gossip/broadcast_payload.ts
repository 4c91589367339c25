import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import type { ClusterKey } from "./encryption/mod.ts";

const CODES = { catalog: 1, revocation: 2, key: 3, sample: 4, coordinate: 5, record: 6 } as const;

/** A decoded gossip broadcast. */
export type BroadcastPayload =
  | { readonly kind: "catalog"; readonly record: Uint8Array }
  | { readonly kind: "revocation"; readonly bytes: Uint8Array }
  /** The sender's current network coordinate. It is attached to the answer to a ping, and is not forwarded. */
  | { readonly kind: "sample"; readonly bytes: Uint8Array }
  /** A node's published coordinate, signed. */
  | { readonly kind: "coordinate"; readonly bytes: Uint8Array }
  /** A signed record of the cluster's service scheduler (`lib/fleet`). */
  | { readonly kind: "record"; readonly bytes: Uint8Array }
  /** Announces a new cluster key by its id and creation time. Never contains the key itself. */
  | { readonly kind: "key"; readonly id: number; readonly createdAtMs: number };

/** Encodes a broadcast whose content is already encoded. */
export function encodePayload(kind: Exclude<BroadcastPayload["kind"], "key">, bytes: Uint8Array): Uint8Array {
  return new ByteWriter(bytes.length + 1).uint8(CODES[kind]).raw(bytes).finish();
}

/** Encodes the announcement of a new cluster key, without the key itself. */
export function keyPayload({ id, createdAtMs }: ClusterKey): Uint8Array {
  return new ByteWriter(16).uint8(CODES.key).uint32(id).uint48(createdAtMs).finish();
}

/** Decodes a broadcast. Returns undefined if it is malformed or of an unknown kind. */
export function readPayload(payload: Uint8Array): BroadcastPayload | undefined {
  return ifWellFormed(() => {
    const reader = new ByteReader(payload);
    const kind = reader.uint8("the kind");
    if (kind === CODES.catalog) return { kind: "catalog", record: reader.rest() };
    if (kind === CODES.revocation) return { kind: "revocation", bytes: reader.rest() };
    if (kind === CODES.sample) return { kind: "sample", bytes: reader.rest() };
    if (kind === CODES.coordinate) return { kind: "coordinate", bytes: reader.rest() };
    if (kind === CODES.record) return { kind: "record", bytes: reader.rest() };
    if (kind !== CODES.key) return undefined;
    const key = { kind: "key", id: reader.uint32("a key's id"), createdAtMs: reader.uint48("a key's time") } as const;
    reader.finish("a key");
    return key;
  });
}
