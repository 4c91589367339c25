/** The content of a bundle's frames, as MessagePack. The receiver checks each against its type. */
import { KIB, MIB } from "../base/mod.ts";
import { codecOf } from "../events/mod.ts";
import { kindsType, orNull, type Type } from "../schema/mod.ts";

/** The first part of every bundle: what its sender has, and its news about the members. */
export interface Summary {
  readonly kind: "summary";
  /** Grows with each bundle from the sender to this receiver. */
  readonly number: number;
  /** The highest number of the receiver's bundles that the sender has imported. */
  readonly seen: number;
  /** The other nodes that the sender reaches by a link. */
  readonly reaches: readonly string[];
  /** The fingerprints of its records. */
  readonly records: readonly number[];
  /** The hashes of the kept releases' packages that it stores, and of their settings that it can read. */
  readonly artifacts: readonly string[];
  /** `SyncMessage` and `Acknowledgement[]` in the encoding of `lib/events`. */
  readonly handlers: Uint8Array;
  readonly acknowledgements: Uint8Array;
  readonly revocations: Uint8Array;
  /** The sender's request for a new certificate, and the receiver's new certificate. */
  readonly renewalRequest: Uint8Array;
  readonly renewal: string | null;
}

/** One frame's content. A "package" is followed by the pieces of its archive, and then by an empty piece. */
export type Part =
  | Summary
  | { readonly kind: "records" | "events" | "piece"; readonly bytes: Uint8Array }
  | { readonly kind: "sealed"; readonly id: string; readonly bytes: Uint8Array }
  | { readonly kind: "package"; readonly service: string; readonly sha256: string; readonly base: string | null };

const LISTED_MAX = 250_000;
const name: Type = { kind: "string", maxLength: 128 };
const hash: Type = { kind: "string", pattern: "^[0-9a-f]{64}$" };
const number: Type = { kind: "number", minimum: 0, maximum: 2 ** 52 };
const bytes: Type = { kind: "bytes", maxLength: 32 * MIB };
const listOf = (items: Type): Type => ({ kind: "array", items, maxItems: LISTED_MAX });

const FIELDS: Readonly<Record<Part["kind"], Readonly<Record<string, Type>>>> = {
  summary: {
    ...{ number, seen: number, reaches: listOf(name), records: listOf(number), artifacts: listOf(hash) },
    ...{ handlers: bytes, acknowledgements: bytes, revocations: bytes },
    renewalRequest: { kind: "bytes", maxLength: 1 * KIB },
    renewal: orNull({ kind: "string", maxLength: 16 * KIB }),
  },
  records: { bytes },
  events: { bytes },
  piece: { bytes },
  sealed: { id: hash, bytes },
  package: { service: name, sha256: hash, base: orNull(hash) },
};

/** Converts between a part and the content of a frame. Decoding throws INVALID_ARGUMENT for a malformed part. */
export const { encode: encodePart, decode: decodePart } = codecOf<Part>(kindsType(FIELDS), "a part of the bundle");
