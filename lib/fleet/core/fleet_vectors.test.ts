import { expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readPayload } from "../../cluster/gossip/broadcast_payload.ts";
import { verifyNodeSignature } from "../../net/identity/mod.ts";
import { isSigned, readRecord } from "./signed_record.ts";
import { fleetDocument, VECTOR_BODIES } from "./testing/fleet_vectors.ts";

const text = readFileSync(join(import.meta.dir, "../../../docs/vectors/fleet.json"), "utf8");
const { nodes, placements, publicKey, records } = JSON.parse(text);

test("fleet.json is what the code makes on this processor; `make vectors` writes it again", async () => {
  expect(await fleetDocument()).toBe(text);
});

test("the scores of the vectors follow the documented formula", () => {
  for (const { service, scores } of placements) {
    for (const [index, { id, capacity }] of nodes.entries()) {
      const bits = createHash("sha256").update(`${service}/${id}`).digest().readBigUInt64BE() >> 11n;
      const expected = -capacity / Math.log(Number(bits) / 2 ** 53);
      expect(Buffer.from(scores[index], "hex").readDoubleBE() / expected).toBeCloseTo(1, 14);
    }
  }
});

test("each broadcast is a signed record with the body that stands beside it", () => {
  for (const [index, { broadcast, subject, clock, writer }] of records.entries()) {
    const payload = readPayload(Uint8Array.fromHex(broadcast));
    const record = readRecord(payload?.kind === "record" ? payload.bytes : expect.unreachable());
    expect(record).toMatchObject({ subject, clock, writer });
    expect(record.body).toEqual(VECTOR_BODIES[index]!);
    expect(isSigned(record, (...signed) => verifyNodeSignature(Uint8Array.fromHex(publicKey), ...signed))).toBe(true);
  }
});
