import { encodePayload } from "../gossip/broadcast_payload.ts";
import { vectorWorld } from "../../net/identity/testing/mod.ts";
import { type Coordinate, distanceMs } from "../../vivaldi/mod.ts";
import { encodeSample, signStatement } from "../coordinates/signed_coordinate.ts";

const VERSION = Date.UTC(2026, 0, 1);
/** Numbers that 32 bits hold exactly. */
const A: Coordinate = { vector: [12.5, -40, 0, 3, 0.25, -7, 1, 100], heightMs: 2.5, adjustmentMs: 0, error: 0.125 };
const B: Coordinate = { ...A, vector: A.vector.with(0, 42.5).with(1, 0), heightMs: 5 };

/** The text of `docs/vectors/coordinates.json`: the payloads of broadcasts that carry coordinates. */
export async function coordinatesDocument(): Promise<string> {
  const { bob } = await vectorWorld();
  const sampleOf = (change: Partial<Coordinate>): string =>
    encodePayload("sample", encodeSample({ version: VERSION, coordinate: { ...A, ...change } })).toHex();
  const statement = signStatement(bob.nodeId, { version: VERSION, coordinate: A }, (bytes) => bob.sign(bytes));
  const document = {
    nodeId: bob.nodeId,
    publicKey: bob.publicKey.toHex(),
    version: VERSION,
    a: A,
    b: B,
    distance: distanceMs(A, B),
    sample: sampleOf({}),
    statement: encodePayload("coordinate", statement).toHex(),
    refusedSamples: [
      { refused: "malformed", payload: sampleOf({}).slice(0, -2) },
      { refused: "dimension", payload: sampleOf({ vector: [1, 2] }) },
      { refused: "extent", payload: sampleOf({ vector: A.vector.with(3, Infinity) }) },
      { refused: "extent", payload: sampleOf({ adjustmentMs: -60_001 }) },
      { refused: "height", payload: sampleOf({ heightMs: 0 }) },
      { refused: "error", payload: sampleOf({ error: 2 }) },
    ],
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
