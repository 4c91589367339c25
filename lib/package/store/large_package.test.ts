import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { join } from "node:path";
import { YIELD_INTERVAL_MS } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { CODE_FILE, SCHEMA_FILE } from "../format/manifest.ts";
import { isStoredWhole, offerPackage, openPackage, prunePackages, readArchive, storeArchive } from "../mod.ts";
import { trimOffered } from "./packages_offered_to_peers.ts";
import { writePackage } from "./write_package.ts";

/** The clock of these tests moves whenever it is read, so that a turn has so many steps. */
const STEPS_PER_TURN = 16;
const FILES = 25 * STEPS_PER_TURN;
/** A step opens or inspects a file or two; the package's own folder and its manifest come on top. */
const CALLS_IN_A_ROW_MAX = 4 * STEPS_PER_TURN;

function largePackage(): { sha256: string; path: string } {
  const names = [CODE_FILE, SCHEMA_FILE, ...Array.from({ length: FILES }, (_, index) => `file-${index}.txt`)];
  const files = new Map(names.map((name) => [name, new TextEncoder().encode(name)]));
  const empty = { defaultClass: false, origins: {}, remoteImports: {}, imports: {} };
  return writePackage({ format: 1, service: "large", entry: "large.ts", species: "", ...empty }, files);
}

/** Runs `work`, and expects that it never has the event loop wait for the disk, or for many files in a row. */
async function withoutBlocking<T>(work: () => Promise<T>): Promise<T> {
  const quick = [spyOn(fs, "openSync"), spyOn(fs, "lstatSync")];
  const slow = [spyOn(fs, "fsyncSync"), spyOn(fs, "rmSync")];
  let nowMs = 0;
  using _clock = spyOn(performance, "now").mockImplementation(() => nowMs += YIELD_INTERVAL_MS / STEPS_PER_TURN);
  let inARowMax = 0;
  const endRow = (): void => {
    inARowMax = Math.max(inARowMax, quick.reduce((sum, { mock }) => sum + mock.calls.length, 0));
    for (const spy of quick) spy.mockClear();
  };
  let otherWork = setImmediate(function again() {
    endRow();
    otherWork = setImmediate(again);
  });
  try {
    const result = await work();
    endRow();
    expect(inARowMax).toBeLessThanOrEqual(CALLS_IN_A_ROW_MAX);
    expect(slow.flatMap(({ mock }): unknown[] => mock.calls)).toEqual([]);
    return result;
  } finally {
    clearImmediate(otherWork);
    for (const spy of [...quick, ...slow]) spy.mockRestore();
  }
}

async function* arriving(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void, void> {
  yield Buffer.concat(chunks);
}

test("a large package is sent, received, checked and replaced without blocking the event loop", async () => {
  await using _home = new TestHome();
  const { sha256, path } = largePackage();
  const archive = await withoutBlocking(() => Array.fromAsync(readArchive(sha256)));
  const store = () => withoutBlocking(() => storeArchive(sha256, arriving(archive)));
  expect((await store()).isNew).toBe(false);

  fs.rmSync(join(path, `file-${FILES - 1}.txt`));
  expect(await withoutBlocking(() => isStoredWhole(sha256))).toBe(false);
  expect((await store()).isNew).toBe(true);
  expect(await withoutBlocking(() => isStoredWhole(sha256))).toBe(true);
  // Its files are right, and its schema is none.
  expect((await withoutBlocking(() => rejection(openPackage(sha256)))).message).toContain("it is no schema");
});

test("a large package is measured and removed without blocking the event loop, also one that came in part", async () => {
  await using home = new TestHome();
  const { sha256, path } = largePackage();
  const archive = await Array.fromAsync(readArchive(sha256));
  offerPackage(sha256);
  expect(await withoutBlocking(() => trimOffered(new Set()))).toEqual([sha256]);
  fs.utimesSync(path, 0, 0);
  expect(await withoutBlocking(() => prunePackages(new Set()))).toEqual([sha256]);

  const error = await withoutBlocking(() => rejection(storeArchive(sha256, arriving(archive.slice(0, -1)))));
  expect(error.code).toBe("INVALID_ARGUMENT");
  expect(fs.readdirSync(join(home.home, "packages"))).toEqual([]);
});
