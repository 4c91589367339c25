import { afterEach, expect, setSystemTime, test } from "bun:test";
import { cpSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { HOUR } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { writeLayout } from "../testing/mod.ts";
import { holdRoot, holdStore, pruneImages, storedImage } from "./mod.ts";
import { createStore, pathIn, storeFolder } from "./paths.ts";

let folder: string;
eachInHome((path) => folder = path);
afterEach(() => void setSystemTime());

function store(name: string): string {
  const digest = writeLayout(folder, { layers: [[{ path: "shared" }], [{ path: name }]] });
  createStore();
  cpSync(join(folder, "blobs/sha256"), storeFolder("blobs"), { recursive: true });
  mkdirSync(pathIn("roots", digest));
  return digest;
}

test("pruning spares new, kept and running images, and does nothing during a pull", async () => {
  const kept = store("kept");
  const running = store("running");
  const unused = store("unused");
  const keep = new Set([kept]);
  holdRoot(pathIn("roots", running));
  expect(await pruneImages(keep, { isUrgent: true })).toEqual([]);
  setSystemTime(Date.now() + 2 * HOUR);
  {
    using _pull = await holdStore();
    expect(await pruneImages(keep)).toEqual([]);
  }
  expect(await pruneImages(keep)).toEqual([unused]);
  expect(await pruneImages(keep, { unpacked: new Set() })).toEqual([kept]);
  expect([kept, running, unused].filter(storedImage)).toEqual([kept, running]);
  // The shared layer, and for two images a manifest, a configuration and a layer.
  expect([readdirSync(storeFolder("blobs")).length, readdirSync(storeFolder("trash"))]).toEqual([7, []]);
});
