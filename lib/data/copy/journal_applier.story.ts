/** A random program changes a tree, and a follower crashes at every step of applying the captured changes. */
import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../base/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import { SOAK_LIMIT_MS, soakSize } from "../../base/testing/soak_test_sizes.ts";
import { ConfinedFolder } from "../capture/confined_folder.ts";
import { CapturedFolder } from "../capture/testing/captured_folder.ts";
import { type Change, decodeChanges, encodeChanges, FileTable, FolderWriter, scanFolder } from "../changes/mod.ts";
import { describeTree } from "../changes/testing/mod.ts";
import { JournalApplier } from "./journal_applier.ts";

class Crash extends Error {}

function changeAtRandom(folder: CapturedFolder, random: Random): void {
  const path = (): Buffer =>
    Buffer.from(folder.at(random.pick(["", "", "a/", "é/", "a/é/"]) + random.pick(["a", "é", "c", "d"])), "latin1");
  const file = (): Buffer | string => [path()].find((one) => fs.lstatSync(one).isFile()) ?? "";
  const changes: (() => unknown)[] = [
    () => fs.writeFileSync(path(), Buffer.alloc(random.pick([0, 9, 140_000, 270_000]), `${random.integer(0, 3)}`)),
    () => fs.appendFileSync(file(), "more"),
    () => fs.mkdirSync(path()),
    ...Array(3).fill(() => fs.renameSync(path(), path())),
    ...Array(3).fill(() => fs.linkSync(file(), path())),
    () => fs.chmodSync(path(), random.pick([0o700, 0o755, 0o555])),
    () => fs.lutimesSync(path(), 0, random.integer(0, 3)),
    () => random.integer(0, 3) === 0 && fs.symlinkSync("no/where", path()),
    () => fs.rmSync(path(), { recursive: true }),
  ];
  while (!succeeds(random.pick(changes)));
}

/** Replays a journal as a new agent does. It crashes at the change `crashAt`, or in a sync that directly precedes it. */
async function replay(
  copy: string,
  journal: readonly Change[],
  salt: number,
  crashAt: number,
  isInSync: boolean,
): Promise<void> {
  using writer = new FolderWriter(copy);
  let isDue = false;
  const applier = new JournalApplier(join(copy, ".."), {
    apply(change) {
      if (isDue) throw new Crash();
      return writer.apply(change);
    },
    sync: () => isDue && isInSync ? Promise.reject(new Crash()) : Promise.resolve(),
  }, salt);
  await applier.apply(journal.slice(0, crashAt));
  isDue = true;
  if (crashAt < journal.length) await expect(applier.apply([journal[crashAt]!])).rejects.toBeInstanceOf(Crash);
}

const SEEDS = Array.from({ length: soakSize(3, 100) }, (_, index) => index + 1);

test.skipIf(process.platform !== "linux").each(SEEDS)(
  "the copy equals the tree after each batch, seed %d",
  async (seed) => {
    using folder = new CapturedFolder();
    const random = new Random(seed);
    const journal = [] as Change[];
    const copy = fs.mkdtempSync(join(folder.top, "copy-"));
    let salt = 0;
    let reader = folder.capture.reader(new FileTable());
    for (let batch = 0; batch < 40; batch++) {
      if (random.integer(0, 5) === 0) {
        reader[Symbol.dispose]();
        reader = folder.capture.reader(await scanFolder(copy));
      }
      for (let count = random.integer(1, 6); count > 0; count--) changeAtRandom(folder, random);
      // After a checkpoint, the journal cannot rebuild the files that a wrong replay destroys.
      if (random.integer(0, 2) === 0) {
        journal.length = 0;
        salt = salt + 1;
      }
      const first = journal.length;
      for await (const group of reader.read()) journal.push(...decodeChanges(encodeChanges(group)));
      for (let at = first; at <= journal.length; at++) {
        for (const isInSync of [true, false]) await replay(copy, journal, salt, at, isInSync);
      }
      expect(describeTree(copy), `batch ${batch}`).toEqual(describeTree(folder.path));
    }
  },
  SOAK_LIMIT_MS,
);

test.skipIf(process.platform !== "linux").each(SEEDS)(
  "no file is missing in a batch during which files are renamed, seed %d",
  async (seed) => {
    using folder = new CapturedFolder();
    const random = new Random(seed);
    const texts = ["1", "2", "3", "4"];
    for (const text of texts) folder.write(`${random.pick(["a", "b"])}/${text}`, text);
    const copy = folder.newCopy();
    await copy.pull();
    const path = (): string => folder.at(random.pick(["a/", "b/", ""]) + random.pick(texts));
    const rename = (): void => {
      const from = path();
      const to = path();
      if (!fs.existsSync(to)) succeeds(() => fs.renameSync(from, to));
    };
    let renamesLeft = 0;
    const { exactStat } = ConfinedFolder.prototype;
    using _program = spyOn(ConfinedFolder.prototype, "exactStat").mockImplementation(
      function (this: ConfinedFolder, name) {
        const found = exactStat.call(this, name);
        if (renamesLeft-- > 0) rename();
        return found;
      },
    );
    for (let batch = 0; batch < 100; batch++) {
      for (let count = 0; count < 10; count++) rename();
      renamesLeft = random.integer(0, 100);
      await copy.pull();
      expect(copy.paths.filter((one) => /\d$/.test(one)).map((one) => copy.text(one)), `batch ${batch}`)
        .toContainValues(texts);
    }
    renamesLeft = 0;
    await copy.pull();
    expect(describeTree(copy.path)).toEqual(describeTree(folder.path));
  },
  SOAK_LIMIT_MS,
);
