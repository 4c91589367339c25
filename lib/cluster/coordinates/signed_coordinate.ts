import { ByteReader, ByteWriter, ifWellFormed } from "../../base/mod.ts";
import { type Coordinate, decodeCoordinate, encodeCoordinate } from "../../vivaldi/mod.ts";

const LABEL = new TextEncoder().encode("cell coordinate 1\0");
const ID_BYTES = 16;
const VERSION_BYTES = 6;
const SIGNATURE_BYTES = 64;

/**
 * The payload of a ping's answer: the node's current coordinate, and the version of its last published one (0 if none).
 */
export interface Sample {
  readonly version: number;
  readonly coordinate: Coordinate;
}

/** A node's published coordinate. */
export interface Statement extends Sample {
  readonly id: string;
  /** The wire encoding: the id, a sample, and the node's signature. */
  readonly bytes: Uint8Array;
}

/** Encodes a sample: the version (u48), then the coordinate. */
export function encodeSample({ version, coordinate }: Sample): Uint8Array {
  const bytes = encodeCoordinate(coordinate);
  return new ByteWriter(VERSION_BYTES + bytes.length).uint48(version).raw(bytes).finish();
}

/** Decodes a sample, or returns undefined if it is malformed. Does not check the coordinate's values. */
export function decodeSample(bytes: Uint8Array): Sample | undefined {
  return ifWellFormed(() => {
    const reader = new ByteReader(bytes);
    const version = reader.uint48("a version");
    const coordinate = decodeCoordinate(reader.rest());
    return coordinate && { version, coordinate };
  });
}

/** Signs the coordinate sample of node `id`, and returns the encoded statement. */
export function signStatement(id: string, sample: Sample, sign: (bytes: Uint8Array) => Uint8Array): Uint8Array {
  const signed = Buffer.concat([Buffer.from(id, "hex"), encodeSample(sample)]);
  return new Uint8Array(Buffer.concat([signed, sign(Buffer.concat([LABEL, signed]))]));
}

/**
 * Decodes a statement, or returns undefined if it is malformed. Checks neither the signature nor the coordinate's
 * values.
 */
export function decodeStatement(bytes: Uint8Array): Statement | undefined {
  const sample = decodeSample(bytes.subarray(ID_BYTES, -SIGNATURE_BYTES));
  return sample && { id: Buffer.from(bytes.subarray(0, ID_BYTES)).toString("hex"), ...sample, bytes };
}

/** Returns the bytes that a statement's signature covers, and the signature. */
export function signedPartsOf({ bytes }: Statement): [signed: Uint8Array, signature: Uint8Array] {
  return [Buffer.concat([LABEL, bytes.subarray(0, -SIGNATURE_BYTES)]), bytes.subarray(-SIGNATURE_BYTES)];
}
