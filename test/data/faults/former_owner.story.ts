/** A former owner becomes a follower with the files that it has, and its program need not have synced them. */
import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FolderCopy } from "../../../lib/data/copy/mod.ts";
import { lacksDataStage } from "./data_stage.ts";
import { LoopDisk } from "./loop_disk.ts";

const STATE = { id: "one", dataId: "data", history: 1, epoch: 1, fence: 1, isForced: false } as const;

test.skipIf(lacksDataStage()).each(
  [
    ["a cache and an excluded file", "released", ["lib/__pycache__/app.pyc", "run.log"]],
    ["the files of an owner whose agent has crashed", "owner", ["uploads/photo", "run.log"]],
  ] as const,
)("a power cut does not damage a copy that began with %s", async (_, role, paths) => {
  await using cleanup = new AsyncDisposableStack();
  const root = cleanup.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  const disk = cleanup.use(new LoopDisk(root));
  await disk.format();
  const folder = join(root, "data");
  const opened = (): FolderCopy =>
    new FolderCopy({
      folder,
      metaFolder: join(root, "meta"),
      prepareFolder: () => void mkdirSync(folder, { recursive: true }),
      exclude: () => ["*.log"],
      log() {},
    });
  const copy = opened();
  await copy.save({ ...STATE, role: "owner" });
  (await copy.own({ ...STATE, role: "owner" }, () => {})).capture[Symbol.dispose]();
  for (const path of paths) await Bun.write(join(folder, path), "not synced");
  if (role === "released") await copy.release(undefined);
  const { checksum } = await copy.follow({ ...STATE, role: "follower", epoch: 2 }, undefined);
  await disk.cutPower();
  await disk.restorePower();
  expect(await opened().position()).toMatchObject({ checksum });
});
