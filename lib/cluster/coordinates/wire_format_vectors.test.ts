import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readPayload } from "../gossip/broadcast_payload.ts";
import { verifyNodeSignature } from "../../net/identity/mod.ts";
import { distanceMs, flawOf } from "../../vivaldi/mod.ts";
import { coordinatesDocument } from "../testing/coordinate_wire_vectors.ts";
import { decodeSample, decodeStatement, signedPartsOf } from "./signed_coordinate.ts";

const text = readFileSync(join(import.meta.dir, "../../../docs/vectors/coordinates.json"), "utf8");
const { publicKey, nodeId, version, a, b, distance, sample, statement, refusedSamples } = JSON.parse(text);

function bytesIn(payload: string, kind: "sample" | "coordinate"): Uint8Array {
  const read = readPayload(Uint8Array.fromHex(payload));
  return read?.kind === kind ? read.bytes : expect.unreachable();
}

test("coordinates.json is what the code makes; `make vectors` writes it again", async () => {
  expect(await coordinatesDocument()).toBe(text);
});

test("a sample and a statement are read as what stands beside them", () => {
  expect(decodeSample(bytesIn(sample, "sample"))).toEqual({ version, coordinate: a });
  const read = decodeStatement(bytesIn(statement, "coordinate"))!;
  expect(read).toMatchObject({ id: nodeId, version, coordinate: a });
  expect(verifyNodeSignature(Uint8Array.fromHex(publicKey), ...signedPartsOf(read))).toBe(true);
  expect([distanceMs(a, b), distance]).toEqual([57.5, 57.5]);
});

test("refused samples are refused for their reason", () => {
  for (const { refused, payload } of refusedSamples) {
    const read = decodeSample(bytesIn(payload, "sample"));
    expect(read === undefined ? "malformed" : flawOf(read.coordinate)).toBe(refused);
  }
});
