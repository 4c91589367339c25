import { expect, test as anyTest } from "bun:test";
import { DAY, HOUR, SECOND } from "../../base/mod.ts";
import { BackupKey } from "./backup_key.ts";
import { foreignSecrets, readSecrets } from "./mod.ts";
import { away, eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { owner, restored } = stage;

test("a former owner that goes on writing buries nothing", async () => {
  const former = owner();
  const next = owner({ node: "bob", epoch: 2 });
  await Promise.all([former.write("one"), next.write("two")]);
  await next.write("three");
  await former.write("stale");
  for (const one of [former, next]) await one.live(HOUR);
  expect([await restored(), next.backup.problem]).toEqual(["three", undefined]);
  expect(former.backup.problem).toContain("a later owner");
});

test("other data, or another key, changes nothing until a restore adopts the backup", async () => {
  const time = await owner().write("one");
  const before = new Map(stage.storage.objects);
  const other = owner({ node: "bob", dataId: "new" });
  const wrong = owner({ dataId: "new", key: await BackupKey.derive("wrong") });
  for (const one of [other, wrong]) await one.live(100 * DAY);
  expect(other.backup.problem).toContain("other data");
  expect(wrong.backup.problem).toContain("another key");
  expect(stage.storage.objects).toEqual(before);
  expect(await stage.repository.adopt({ dataId: "new", epoch: 1 })).toBe(true);
  await other.write("two");
  expect([other.backup.problem, await restored(), await restored(time)]).toEqual([undefined, "two", "one"]);
});

test("a service whose backup was adopted is not told to restore it", async () => {
  const first = owner();
  await first.write("one");
  await stage.repository.adopt({ dataId: "new", epoch: 1 });
  await owner({ node: "bob", dataId: "new" }).write("two");
  await first.live(HOUR);
  expect(first.backup.problem).toContain("Another service has adopted it. Name another place");
});

test("a probe fails at a place that is taken or read-only", async () => {
  const { source, write } = owner();
  await write("one");
  await stage.repository.probe(source);
  await expect(stage.repository.probe({ dataId: "new", epoch: 1 })).rejects.toThrow("other data");
  stage.storage.beforePut = away;
  await expect(stage.repository.probe(source)).rejects.toThrow("away");
});

test("a backup has the newest generated secrets, and other data does not supersede them", async () => {
  const ann = owner();
  const bob = owner({ node: "bob", dataId: "other" });
  const secrets = (values: Record<string, string>) => () => Promise.resolve(new Map(Object.entries(values)));
  ann.source.secrets = secrets({ A: "1", B: "1" });
  await ann.write("one", "tick");
  ann.source.secrets = secrets({ A: "2" });
  await ann.live(SECOND);
  bob.source.secrets = secrets({ A: "3", B: "1" });
  await bob.write("two");
  expect(Object.fromEntries(await readSecrets(stage.repository))).toEqual({ A: "2", B: "1" });
  expect(stage.storage.names("secrets")).toHaveLength(2);
  expect(await foreignSecrets(stage.repository, bob.source, await bob.source.secrets())).toEqual(["A"]);
  expect(await foreignSecrets(stage.repository, ann.source, await bob.source.secrets())).toEqual([]);

  stage.storage.beforePut = away;
  ann.source.secrets = secrets({ A: "4" });
  await ann.backup.flush();
  expect(ann.backup.problem).toBe("fails: away");
});
