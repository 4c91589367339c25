/** A follower's journal cannot restore the files that were there before it. So they must survive a power cut, too. */
import { Database } from "bun:sqlite";
import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Change, encodeChanges, FileTable, PLAIN_BLOCK_BYTES } from "../../../lib/data/changes/mod.ts";
import { FolderCopy } from "../../../lib/data/copy/mod.ts";
import { lacksDataStage } from "./data_stage.ts";
import { LoopDisk } from "./loop_disk.ts";

const OWNER = { id: "one", dataId: "data", history: 1, epoch: 1, fence: 1, role: "owner", isForced: false } as const;
const FOLLOWER = { ...OWNER, role: "follower", epoch: 2 } as const;

describe.skipIf(lacksDataStage())("a power cut does not damage a copy that began with", () => {
  let root: string;
  let disk: LoopDisk;

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "cell-test-"));
    await (disk = new LoopDisk(root)).format();
  });

  afterEach(async () => {
    await disk[Symbol.asyncDispose]();
    rmSync(root, { recursive: true });
  });

  /** The copy as an agent finds it at its start. */
  function opened(): FolderCopy {
    const folder = join(root, "data");
    const prepareFolder = (): void => void mkdirSync(folder, { recursive: true });
    return new FolderCopy({
      folder,
      metaFolder: join(root, "meta"),
      prepareFolder,
      exclude: () => ["*.log"],
      takeovers: () => Promise.resolve([]),
      log() {},
    });
  }

  async function expectToSurvive(checksum: string): Promise<void> {
    await disk.cutPower();
    await disk.restorePower();
    expect(await opened().position()).toMatchObject({ checksum });
  }

  test.each([
    ["a former owner's cache and excluded file", true, ["lib/__pycache__/app.pyc", "run.log"]],
    ["the files of an owner whose agent has crashed", false, ["uploads/photo", "run.log"]],
  ])("%s", async (_, isReleased, paths) => {
    const copy = opened();
    await copy.save(OWNER);
    (await copy.own(OWNER, () => {})).capture[Symbol.dispose]();
    for (const path of paths) await Bun.write(join(root, "data", path), "not synced");
    if (isReleased) await copy.release(undefined);
    await expectToSurvive((await copy.follow(FOLLOWER, undefined)).checksum);
  });

  test.each(["TRUNCATE", "RESTART"])("an owner's commit that is only in the log, after a %s", async (checkpoint) => {
    const copy = opened();
    const path = join(root, "data/rows.db");
    await copy.save(OWNER);
    using capture = (await copy.own(OWNER, () => {})).capture;
    using reader = capture.reader(new FileTable());
    using database = new Database(path);
    database.run("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; CREATE TABLE rows (value)");
    for (const sql of [`PRAGMA wal_checkpoint(${checkpoint})`, "INSERT INTO rows VALUES (1)"]) {
      database.run(sql);
      await Array.fromAsync(reader.read());
      await capture.syncToDisk();
    }
    await disk.cutPower();
    await disk.restorePower();
    using recovered = new Database(path);
    expect(recovered.query("SELECT value FROM rows").values()).toEqual([[1]]);
  });

  test("a first transfer that a restart of the agent has interrupted", async () => {
    const changes: Change[] = [
      { kind: "file", path: "photo", size: 5, mode: 0o644, blockBytes: PLAIN_BLOCK_BYTES, modifiedMs: 0 },
      { kind: "write", path: "photo", offset: 0, bytes: Buffer.from("bytes") },
    ];
    const first = opened();
    await first.follow(FOLLOWER, undefined);
    await first.receive(encodeChanges(changes), undefined);
    const second = opened();
    const { checksum } = await second.follow(FOLLOWER, undefined);
    await second.receive(encodeChanges([]), { epoch: 2, counter: 1, checksum });
    await expectToSurvive(checksum);
  });
});
