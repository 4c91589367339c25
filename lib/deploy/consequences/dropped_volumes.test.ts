import { expect, test } from "bun:test";
import { droppedVolumeWarnings } from "./dropped_volumes.ts";

test.each([
  ['["/data"]', null, ["/data"]],
  ['["/data","/database"]', '["/data"]', ["/database"]],
  ['["/var/lib/pg/data"]', '["/var/lib/pg"]', []],
  ['["/var/lib/pg"]', '["/var/lib/pg/data"]', ["/var/lib/pg"]],
  [null, '["/data"]', []],
])("the change of volumes from %s to %s drops %j", (before, after, dropped) => {
  expect(droppedVolumeWarnings("db", [{ key: "volumes", before, after }]))
    .toEqual(
      dropped.map((path) => expect.stringContaining(`volume ${path}. Its files stay in data/db/volumes${path},`)),
    );
});

test.each([
  ["a program becomes an image", "a1", null, ["only its volumes"]],
  ["an image is deployed for the first time", null, null, []],
  ["an image gets a new version", "a1", "pg:16", []],
])("%s", (_, packageBefore, imageBefore, warnings) => {
  const changes = [
    { key: "package", before: packageBefore, after: "b2" },
    { key: "image", before: imageBefore, after: "pg:17" },
  ];
  expect(droppedVolumeWarnings("db", changes)).toEqual(warnings.map((text) => expect.stringContaining(text)));
});

test("the advice for one dropped volume keeps the others too", () => {
  const advice = expect.stringContaining('volumes = ["/c","/a","/b"]');
  expect(droppedVolumeWarnings("db", [{ key: "volumes", before: '["/a","/b"]', after: '["/c"]' }]))
    .toEqual([advice, advice]);
});
