import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import type { ClusterKey } from "./encryption/mod.ts";

const Kind = { CATALOG: 1, REVOCATION: 2, KEY: 3, SAMPLE: 4, COORDINATE: 5, RECORD: 6 } as const;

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

/** Encodes the broadcast of a catalog record. */
export function catalogPayload(record: Uint8Array): Uint8Array {
  return new ByteWriter(record.length + 1).uint8(Kind.CATALOG).raw(record).finish();
}

/** Encodes the broadcast of a revocation that an authority has signed. */
export function revocationPayload(bytes: Uint8Array): Uint8Array {
  return new ByteWriter(bytes.length + 1).uint8(Kind.REVOCATION).raw(bytes).finish();
}

/** Encodes the coordinate sample that is attached to the answer to a ping. */
export function samplePayload(bytes: Uint8Array): Uint8Array {
  return new ByteWriter(bytes.length + 1).uint8(Kind.SAMPLE).raw(bytes).finish();
}

/** Encodes the broadcast of a node's signed coordinate. */
export function coordinatePayload(bytes: Uint8Array): Uint8Array {
  return new ByteWriter(bytes.length + 1).uint8(Kind.COORDINATE).raw(bytes).finish();
}

/** Encodes the broadcast of a signed fleet record. */
export function recordPayload(bytes: Uint8Array): Uint8Array {
  return new ByteWriter(bytes.length + 1).uint8(Kind.RECORD).raw(bytes).finish();
}

/** Encodes the announcement of a new cluster key, without the key itself. */
export function keyPayload({ id, createdAtMs }: ClusterKey): Uint8Array {
  return new ByteWriter(16).uint8(Kind.KEY).uint32(id).uint48(createdAtMs).finish();
}

/** Decodes a broadcast. Returns undefined if it is malformed or of an unknown kind. */
export function readPayload(payload: Uint8Array): BroadcastPayload | undefined {
  return ifWellFormed(() => {
    const reader = new ByteReader(payload);
    const kind = reader.uint8("the kind");
    if (kind === Kind.CATALOG) return { kind: "catalog", record: reader.rest() };
    if (kind === Kind.REVOCATION) return { kind: "revocation", bytes: reader.rest() };
    if (kind === Kind.SAMPLE) return { kind: "sample", bytes: reader.rest() };
    if (kind === Kind.COORDINATE) return { kind: "coordinate", bytes: reader.rest() };
    if (kind === Kind.RECORD) return { kind: "record", bytes: reader.rest() };
    if (kind !== Kind.KEY) return undefined;
    const key = { kind: "key", id: reader.uint32("a key's id"), createdAtMs: reader.uint48("a key's time") } as const;
    reader.finish("a key");
    return key;
  });
}
