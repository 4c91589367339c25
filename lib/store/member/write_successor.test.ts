import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { successorGroupName } from "../identity/mod.ts";
import { KeyValueStore } from "../kv/mod.ts";
import { TestMembers } from "../testing/mod.ts";
import { writeSuccessor } from "./write_successor.ts";

const REVISION = 2 ** 40;

test.each([
  ["before", 1],
  ["after", REVISION],
])("members that crash %s the rename that decides for a successor all have one store", async (moment, revision) => {
  await using members = await TestMembers.start(3);
  const client = await members.connect();
  await client.call("write", [{ key: "a", value: "old" }]);
  for (const number of [1, 2, 3]) await members.stop(number);
  const parent = dirname(members.folder(1));
  const record = join(parent, "store.here");
  const before = readFileSync(record);
  const store = new KeyValueStore();
  store.beginAnew(REVISION);
  const group = successorGroupName(undefined, REVISION, "recovered");
  await writeSuccessor({ service: "consensus", parent, group, store });
  if (moment === "before") writeFileSync(record, before);

  await Promise.all([1, 2, 3].map((number) => members.start(number)));
  await members.untilVoters(3);
  expect(await client.call("range", [{ prefix: "" }])).toMatchObject({ revision });
});
