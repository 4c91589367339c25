import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { FolderCopy } from "../../data/copy/mod.ts";
import type { Replica } from "../../data/replication/mod.ts";
import { dataWarnings, type LocalCopy, nodeDataStatus } from "./data_status.ts";

let root: string;
eachInFolder((folder) => root = folder);

test("health warns only of files that may have acknowledged writes, and cell data names a tail too", async () => {
  for (const name of ["tail-1", "diverged-2"]) mkdirSync(join(root, name));
  const folder = join(root, "data");
  const copy: LocalCopy = {
    service: "orders",
    folder,
    disk: new FolderCopy({ folder, metaFolder: root, prepareFolder() {}, exclude: () => [], log() {} }),
    replica: {} as Replica,
    settings: () => undefined,
    backup: () => null,
    nodeName: (id) => id,
  };
  const [diverged, tail] = [expect.stringContaining("diverged-2"), expect.stringContaining("tail-1")];
  expect(dataWarnings(copy)).toEqual([diverged]);
  expect((await nodeDataStatus("ann", copy)).warnings).toEqual([diverged, tail]);
});
