import { expect, test } from "bun:test";
import { Readable } from "node:stream";
import { CellError } from "../base/mod.ts";
import { forEachFixedSeed, mutateBytes, seedCount, SOAK_LIMIT_MS } from "../base/testing/mod.ts";
import { SealKey } from "../fleet/artifacts/mod.ts";
import { BundleWriter, compress, readBundle } from "./bundle_file.ts";
import { decodePart, encodePart, type Part } from "./parts.ts";

const SEEDS = seedCount(100, 5000, 200_000);
const KEY = new SealKey();
const BYTES = Uint8Array.of(1, 2, 3);
const PARTS: readonly Part[] = [
  { kind: "events", bytes: BYTES },
  { kind: "sealed", id: "a".repeat(64), bytes: BYTES },
  { kind: "package", service: "rover", sha256: "b".repeat(64), base: null },
];

/** A hash stands in for the signature, which has tests of its own. */
function sign(bytes: Uint8Array): Uint8Array {
  return Uint8Array.fromHex(Bun.SHA512.hash(bytes, "hex"));
}

function bundleOf(contents: readonly Uint8Array[]): Uint8Array {
  const header = { cluster: "c", receiver: { id: "m", name: "mars" }, certificate: BYTES, roots: BYTES };
  const writer = new BundleWriter(header, KEY.publicKey, sign);
  return Buffer.concat([writer.start, ...contents.map((content) => writer.frame(content)), writer.end()]);
}

/** Returns undefined after a refusal. */
async function partsIn(bundle: Uint8Array): Promise<Part[] | undefined> {
  const verify = (signed: Uint8Array, signature: Uint8Array): boolean => Buffer.compare(sign(signed), signature) === 0;
  try {
    return await Array.fromAsync(readBundle(Readable.from([bundle]), KEY, () => verify), decodePart);
  } catch (error) {
    if (!(error instanceof CellError) || !["INVALID_ARGUMENT", "FAILED_PRECONDITION"].includes(error.code)) throw error;
    return undefined;
  }
}

test("a changed file is refused", async () => {
  const bundle = bundleOf(PARTS.map(encodePart).map(compress));
  expect(await partsIn(bundle)).toEqual([...PARTS]);
  await forEachFixedSeed(SEEDS, async (random) => {
    const changed = mutateBytes(bundle, random);
    if (Buffer.compare(changed, bundle) !== 0) expect(await partsIn(changed)).toBeUndefined();
  });
}, SOAK_LIMIT_MS);

test("an odd frame of a member is refused, or is a valid part", async () => {
  await forEachFixedSeed(SEEDS, async (random) => {
    const content = encodePart(random.pick(PARTS));
    const frame = random.withProbability(0.5)
      ? compress(mutateBytes(content, random))
      : mutateBytes(compress(content), random);
    for (const part of await partsIn(bundleOf([frame])) ?? []) expect(decodePart(encodePart(part))).toEqual(part);
  });
}, SOAK_LIMIT_MS);
