import { expect, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterKey, dataFolder, secretOfFolder } from "../../lib/backup/cluster/place/mod.ts";
import { DAY, MINUTE } from "../../lib/base/mod.ts";
import { BackupKey, FolderStorage, Repository } from "../../lib/data/backup/mod.ts";
import type { ClusterBackupStatus, NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { deployNotes, filesIn, KEY, restore, untilBackedUp } from "./fixtures.ts";

test.skipIf(process.platform !== "linux")(
  "the weekly proof finds rotten pieces and data, which are repaired",
  async () => {
    await using cluster = TestCluster.ofHomes({ old: {}, next: {} });
    const [old, next] = [cluster.node("old"), cluster.node("next")];
    const place = join(old.folder, "place");
    const status = async () => ({
      cluster: (await old.ask<ClusterBackupStatus>("clusterBackup")).written,
      data: (await old.ask<NodeDataStatus>("dataStatus", "notes")).owned?.backup,
    });
    const untilVerified = (): Promise<unknown> =>
      until(async () => (await status()).data?.verifiedAt, "a verification");
    mkdirSync(place);
    await old.up();
    await deployNotes(old, "notes");
    await old.call("notes", "add", "1");
    await old.ok(["backup", "--to", place], { env: KEY });
    await untilBackedUp(old, ["notes"]);
    await old.ok(["down"]);

    // Each backup gets a note by which a whole week's proof is due.
    const { writerKeys } = await ClusterKey.derive(KEY.CELL_BACKUP_KEY);
    for (const folder of ["cluster", dataFolder("notes")]) {
      const key = await BackupKey.derive(secretOfFolder(writerKeys, folder));
      await new Repository(place, new FolderStorage(join(place, folder)), key)
        .writeNote("clock/1000-00000000", { runMs: 7 * DAY, provedMs: 0, seenMs: {} });
    }
    await old.up();
    await untilBackedUp(old, ["notes"]);
    await untilVerified();
    for (const path of filesIn(place).keys().filter((one) => /\/(?:pieces|chunks)\//.test(one))) {
      writeFileSync(join(place, path), readFileSync(join(place, path)).subarray(1));
    }
    let text = "";
    const isRepaired = async (): Promise<boolean> => {
      text = JSON.stringify(await status());
      return text.includes("had lost objects") && text.includes("a new snapshot was written");
    };
    await until(isRepaired, () => `both repairs: ${text}`, 3 * MINUTE);
    await old.ok(["down"]);

    await restore(next, place);
    expect(await next.call<number[]>("notes", "list")).toEqual([1]);
  },
  5 * MINUTE,
);
