import { expect, test } from "bun:test";
import { existsSync, rmSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { eachInHome } from "../../base/testing/mod.ts";
import { imagesDirectory } from "../../host/home/mod.ts";
import { blobPath } from "../../image/store/mod.ts";
import { packagePath } from "../../package/mod.ts";
import { NodeImages } from "./node_images.ts";

eachInHome(imagesDirectory);

test("all layers stay while a kept package is unreadable, but not for one that only other nodes have", async () => {
  const sha256 = "a".repeat(64);
  const layer = blobPath(`sha256:${"b".repeat(64)}`);
  const lines = [] as string[];
  const images = new NodeImages({
    command: undefined,
    peers: () => [],
    closedNetworks: () => [],
    limiter: () => undefined,
    secretOf: () => Promise.resolve(undefined),
    makeRoom: () => Promise.resolve(),
    log: (line) => lines.push(line),
  });
  for (const path of [layer, join(packagePath(sha256), "manifest.json")]) await Bun.write(path, "text");
  utimesSync(layer, 1, 1);
  await images.prune([sha256], [], true);
  expect([existsSync(layer), lines]).toEqual([true, [expect.stringContaining(packagePath(sha256))]]);
  rmSync(packagePath(sha256), { recursive: true });
  await images.prune([sha256], [], true);
  expect(existsSync(layer)).toBe(false);
});
