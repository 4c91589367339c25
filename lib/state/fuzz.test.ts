import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder, forEachFixedSeed, mutateBytes, SOAK_LIMIT_MS, soakSize } from "../base/testing/mod.ts";
import { databaseWithWal, withOddField } from "../data/capture/testing/mutated_wal.ts";
import { framesOf } from "./wal_frames.ts";

let folder: string;
eachInFolder((made) => folder = made);

function pagesOf(wal: Uint8Array): string[] {
  writeFileSync(join(folder, "log"), wal);
  return Array.from(framesOf(join(folder, "log")), ({ content }) => content.toHex());
}

test("a mutated log gives the pages before the damage, and no others", async () => {
  const { wal } = databaseWithWal(join(folder, "sample.db"));
  const written = pagesOf(wal);
  expect(written.length).toBeGreaterThan(5);
  await forEachFixedSeed(soakSize(50, 10_000), (random) => {
    const pages = pagesOf(random.pick([mutateBytes, withOddField])(wal, random));
    expect(pages).toEqual(written.slice(0, pages.length));
  });
}, SOAK_LIMIT_MS);
