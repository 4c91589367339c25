import { expect, test } from "bun:test";
import { DAY, GIB, orElse } from "../../base/mod.ts";
import { forEachFixedSeed, mutateJson, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { parseBasis } from "./snapshot_basis.ts";

const SEEDS = seedCount(300, 20_000, 200_000);
const BASIS = { fullAtMs: 1000 * DAY, fullBytes: GIB, addedBytes: 7 };

test("an odd basis of a snapshot counts as absent, or has whole numbers that read back", async () => {
  expect(parseBasis(BASIS)).toEqual(BASIS);
  await forEachFixedSeed(SEEDS, (random) => {
    const basis = parseBasis(orElse(() => JSON.parse(mutateJson(BASIS, random)), undefined));
    if (basis === undefined) return;
    for (const field of Object.values(basis)) expect(field).toBeInteger();
    expect(parseBasis(JSON.parse(JSON.stringify(basis)))).toEqual(basis);
  });
}, SOAK_LIMIT_MS);
