import { expect, test as anyTest } from "bun:test";
import { DAY, MINUTE } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { owner, restored } = stage;

for (const harm of ["damaged", "missing", "swapped"]) {
  for (const kind of ["generations", "chunks", "segments"]) {
    test(`a ${harm} object of ${kind} fails a restore, which names a time that works, and the owner repairs it`, async () => {
      await owner().write("zero");
      const { backup, write, live } = owner({ epoch: 2 });
      for (const word of ["one", "two", "three", "four"]) await write(word);
      const name = stage.storage.names(kind).at(kind === "segments" ? 1 : -1)!;
      if (harm === "missing") stage.storage.objects.delete(name);
      else if (harm === "damaged") stage.storage.objects.get(name)!.bytes[30]! ^= 1;
      else stage.storage.objects.set(name, stage.storage.objects.get(stage.storage.names(kind)[0]!)!);
      const { code, message } = await rejection(restored());
      expect(code).toBe("DATA_LOSS");
      expect(await restored(Date.parse(message.split("--at ")[1]!))).toBe(kind === "segments" ? "two" : "zero");
      await live(MINUTE);
      expect(backup.problem).toContain("did not open");
      expect(await restored()).toBe("four");
    });
  }
}

test("the owner notices that the last segment is missing", async () => {
  const { write, live } = owner();
  for (const word of ["one", "two"]) await write(word);
  stage.storage.objects.delete(stage.storage.names("segments")[0]!);
  await live(MINUTE);
  expect(await restored()).toBe("two");
});

test("owners download each object once, and then once a week, which finds later damage", async () => {
  const downloads = (): string[] => stage.storage.downloads.splice(0).filter((name) => /^(chunks|segments)/.test(name));
  const first = owner();
  await first.write("one");
  await first.live(MINUTE);
  for (const word of ["two", "three"]) await first.write(word);
  for (const epoch of [2, 3]) await owner({ epoch }).live(MINUTE);
  const { backup, live } = owner({ epoch: 4 });
  await live(MINUTE);
  expect(downloads().sort()).toEqual([...stage.storage.names("chunks"), ...stage.storage.names("segments")].sort());
  for (let day = 0; day < 7; day++) await live(DAY);
  const { chunks } = await stage.repository.snapshot((await stage.repository.generations()).at(-1)!);
  expect(downloads()).toEqual([...chunks]);
  stage.storage.objects.get(chunks[0]!)!.bytes[30]! ^= 1;
  for (let day = 0; day < 7 && backup.problem === undefined; day++) await live(DAY);
  expect([backup.problem, await restored()]).toEqual([expect.stringContaining("did not open"), "three"]);
});
