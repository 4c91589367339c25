import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { eachInHome, rejection } from "../../base/testing/mod.ts";
import { digestOf } from "../format/mod.ts";
import { resolveImage } from "../pull/mod.ts";
import { addImage, tarOf, writeIndex } from "../testing/mod.ts";

let folder: string;
eachInHome((path) => folder = path);

test("a folder with several images needs a tag", async () => {
  const tags = { one: addImage(folder, { layers: [] }), two: addImage(folder, { layers: [[]] }) };
  writeIndex(folder, tags);
  expect((await resolveImage("oci:.:one", { folder })).digest).toBe(tags.one.digest);
  for (const text of ["oci:.", "oci:.:three"]) {
    expect((await rejection(resolveImage(text, { folder }))).message).toEndWith('"one", "two"');
  }
});

test("an archive's layers may be linked or compressed, and are checked against its configuration", async () => {
  const layer = tarOf([{ path: "a", content: "a".repeat(40_000) }]);
  const config = { os: "linux", architecture: "amd64", rootfs: { diff_ids: Array(3).fill(digestOf(layer)) } };
  const save = (content: Uint8Array): void =>
    writeFileSync(
      join(folder, "app.tar"),
      tarOf([
        { path: "1/layer.tar", content },
        { path: "2/layer.tar", type: "SymbolicLink", linkpath: "../1/layer.tar" },
        { path: "3.tgz", content: gzipSync(layer) },
        { path: "config", content: JSON.stringify(config) },
        { path: "./manifest.json", content: '[{"Config":"config","Layers":["1/layer.tar","2/layer.tar","3.tgz"]}]' },
      ]),
    );
  save(layer.with(600, 0));
  expect((await rejection(resolveImage("docker-archive:app.tar", { folder }))).code).toBe("DATA_LOSS");
  save(layer);
  const { platforms } = await resolveImage("docker-archive:app.tar", { folder });
  expect(platforms[0]!.layers.map(({ digest }) => digest)).toEqual([layer, layer, gzipSync(layer)].map(digestOf));
});
