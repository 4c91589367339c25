import { expect, test } from "bun:test";
import { tolerating, UsageError } from "../../lib/base/mod.ts";
import { forEachFixedSeed, mutateText, seedCount, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { parsePlace } from "./place_options.ts";

const SEEDS = seedCount(300, 20_000, 500_000);
const PLACES = ["s3://bucket/a.b/c-d", "S3://bucket/", "/mnt/backup/cell/"];
const PIECES = ["/", "//", "/./", "/../", "s3://", "?", "#", "@", "\n"];

test("an odd place is refused, or has one spelling that reads back", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const place = tolerating(UsageError, () => parsePlace(mutateText(random.pick(PLACES), random, PIECES)));
    if (place === undefined) return;
    expect(place).toMatch(/^(?:s3:\/\/\w|\/)/);
    expect(parsePlace(place)).toBe(place);
  });
}, SOAK_LIMIT_MS);
