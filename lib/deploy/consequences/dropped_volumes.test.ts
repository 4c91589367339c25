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
