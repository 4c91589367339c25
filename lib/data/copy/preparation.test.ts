import { describe, expect, spyOn, test } from "bun:test";
import { mkdirSync, renameSync } from "node:fs";
import { ConfinedFolder } from "../capture/mod.ts";
import { CapturedFolder } from "../capture/testing/captured_folder.ts";
import { FileTable } from "../changes/mod.ts";
import { LARGE_FOLDER_PATHS, Preparation } from "./preparation.ts";

const LARGE = new FileTable();
for (let at = 0; at < LARGE_FOLDER_PATHS; at++) LARGE.set({ kind: "link", path: `${at}`, target: "a" });

function afterBatch({ path, top }: CapturedFolder, table: FileTable): Preparation {
  const options = { prepareFolder() {}, exclude: () => [], takeovers: () => Promise.resolve([]), log() {} };
  const preparation = new Preparation({ ...options, folder: path, metaFolder: top }, table);
  preparation.onBatch();
  return preparation;
}

describe.if(process.platform === "linux")("a follower", () => {
  test("watches a small folder only before a takeover", async () => {
    using folder = new CapturedFolder();
    using preparation = afterBatch(folder, new FileTable());
    expect(preparation.take()).toBeUndefined();
    await preparation.beforeTakeover();
    preparation.onBatch();
    using prepared = preparation.take();
    expect(prepared).toBeDefined();
  });

  test("keeps its preparation for a takeover if a batch arrives during the listing", async () => {
    using folder = new CapturedFolder();
    using preparation = afterBatch(folder, new FileTable());
    const listing = preparation.beforeTakeover();
    preparation.onBatch();
    await listing;
    using prepared = preparation.take();
    expect(prepared).toBeDefined();
  });

  test("lists a large folder after a batch, and not again for a takeover", async () => {
    using folder = new CapturedFolder();
    using listings = spyOn(ConfinedFolder.prototype, "openFolder");
    using preparation = afterBatch(folder, LARGE);
    expect(listings).toHaveBeenCalledTimes(1);
    await preparation.beforeTakeover();
    using prepared = preparation.take();
    using _capture = (await prepared!.open(() => {})).capture;
    expect(listings).toHaveBeenCalledTimes(1);
  });

  test("does not take over with the watches of a folder that has been replaced", () => {
    using folder = new CapturedFolder();
    using preparation = afterBatch(folder, LARGE);
    renameSync(folder.path, `${folder.top}/old`);
    mkdirSync(folder.path);
    expect(preparation.take()).toBeUndefined();
  });
});
