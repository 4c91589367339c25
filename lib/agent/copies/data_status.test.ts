import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { FolderCopy } from "../../data/copy/mod.ts";
import type { Replica } from "../../data/replication/mod.ts";
import { ruleOf } from "../../service/findings/mod.ts";
import { dataFindings, type LocalCopy, nodeDataStatus } from "./data_status.ts";

let root: string;
eachInFolder((folder) => root = folder);

test("health warns only of files that may have acknowledged writes, and cell data names a tail too", async () => {
  for (const name of ["tail-1", "diverged-2"]) mkdirSync(join(root, name));
  const folder = join(root, "data");
  const copy: LocalCopy = {
    service: "orders",
    folder,
    disk: new FolderCopy({
      folder,
      metaFolder: root,
      prepareFolder() {},
      exclude: () => [],
      takeovers: () => Promise.resolve([]),
      log() {},
    }),
    replica: {} as Replica,
    settings: () => undefined,
    backupPlace: () => undefined,
    backup: () => null,
    nodeName: (id) => id,
    ownName: () => "ann",
    imageVolumes: () => undefined,
  };
  const diverged = expect.stringContaining("diverged-2");
  const tail = expect.stringContaining("tail-1");
  expect(dataFindings(copy).map(({ text }) => text)).toEqual([diverged]);
  expect((await nodeDataStatus("ann", copy)).warnings).toEqual([diverged, tail]);
  mkdirSync(join(folder, "work/.cache"), { recursive: true });
  const onlyCopy = expect.stringContaining("may be the only copy");
  const unanswered = expect.stringContaining(
    "has all answered writes, unless a node was restored from a disk snapshot",
  );
  expect((await nodeDataStatus("ann", copy)).warnings)
    .toEqual([onlyCopy, unanswered, expect.stringContaining("neither copied nor backed up: work/.cache")]);
  mkdirSync(join(root, "diverged-3-fork"));
  expect(dataFindings(copy).map((one) => ruleOf(one).fails)).toEqual([undefined, "cluster"]);
  const [, ofFork, ofTail] = (await nodeDataStatus("ann", copy)).warnings;
  expect(ofFork).toMatch(/compare.*cell data pull orders.*clears this finding.*cell data push orders.*replaces all/);
  expect(ofTail).toContain(`move the folder out of ${root} on ann, which clears this warning`);
});

test.each([
  ["has not answered a new owner yet", { isSilent: false }, false],
  ["is unreachable", { id: "two", isSilent: true }, true],
  ["has a full disk", { id: "two", isSilent: false, error: "ENOSPC" }, true],
])("whether the cluster is unhealthy if the only follower %s", (_, link, isUnhealthy) => {
  const owner = {
    links: new Map([["bob", { node: "bob", lagMs: 0, ...link }]]),
    isInSync: () => false,
    record: { waiver: null },
    ports: { nodeId: () => "ann" },
    capture: { unprotected: [], slowDatabases: [], missedFiles: [] },
  };
  const copy = {
    service: "orders",
    disk: { setAside: [] },
    replica: { owner },
    settings: () => ({ copies: 2 }),
    backupPlace: () => undefined,
    backup: () => null,
    nodeName: (id: string) => id,
  };
  expect(dataFindings(copy as unknown as LocalCopy).map((one) => ruleOf(one).fails === "cluster"))
    .toEqual([isUnhealthy]);
});
