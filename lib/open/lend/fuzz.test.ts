import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { CellError, GIB, SERVICE_NAME } from "../../base/mod.ts";
import { eachInHome, forEachFixedSeed, mutateJson, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { lendingsFile } from "../../host/home/mod.ts";
import { lentOffers, readLendings, type StoredLending, storeLending } from "./lendings_file.ts";

const SEEDS = seedCount(300, 20_000, 200_000);
const LENDING: StoredLending = {
  authority: `ed25519:${"7a8f".repeat(16)}`,
  limits: { memoryBytes: GIB, cpuShare: 1, diskBytes: GIB },
  isForSamples: false,
  watched: ["memory"],
  seen: { "exchange 1": { atMs: 1, wasChosen: true } },
  offered: ["exchange"],
};

eachInHome(() => {});

test("an odd file of lendings is refused by its name, or has whole entries", async () => {
  storeLending(LENDING.authority, LENDING);
  expect(readLendings()).toEqual([LENDING]);
  await forEachFixedSeed(SEEDS, (random) => {
    writeFileSync(lendingsFile(), mutateJson({ version: 1, lendings: [LENDING] }, random));
    try {
      readLendings();
    } catch (error) {
      if (!(error instanceof CellError) || error.code !== "FAILED_PRECONDITION") throw error;
      return expect(error.message).toContain(lendingsFile());
    }
    for (const { watched, limits } of readLendings()) {
      expect(watched).toBeArray();
      expect(limits.cpuShare).toBeNumber();
    }
    for (const { service } of lentOffers()) expect(service).toMatch(SERVICE_NAME);
  });
}, SOAK_LIMIT_MS);
