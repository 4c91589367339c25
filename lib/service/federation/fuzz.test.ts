import { expect, test } from "bun:test";
import { CellError, SERVICE_NAME, tolerating } from "../../base/mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { parseOpenName } from "./open_name.ts";

const SEEDS = seedCount(300, 20_000, 500_000);
const KEY = "7a8f".repeat(16);
const NAMES = [`ed25519:${KEY}/exchange`, `${KEY}/exchange`, "Alice.b-c/exchange"];
const PIECES = [..."/:@.-_Aa0\n\u212a", "ed25519:", "ED25519:", "a.".repeat(5000)];

test("an odd name of the open network is refused, or has one spelling that reads back", async () => {
  for (const name of NAMES) expect(parseOpenName(name)).toBeDefined();
  await forEachFixedSeed(SEEDS, (random) => {
    const name = tolerating(CellError, () => parseOpenName(mutateText(random.pick(NAMES), random, PIECES)));
    if (name === undefined) return;
    expect(name.author).toMatch(/^(?:ed25519:[0-9a-f]{64}|[a-z0-9._-]+)$/);
    expect(name.service).toMatch(SERVICE_NAME);
    expect(parseOpenName(`${name.author}/${name.service}`)).toEqual(name);
  });
}, SOAK_LIMIT_MS);
