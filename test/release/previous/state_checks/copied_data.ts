import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { untilNodeSpecsKnown } from "../../../cluster/fleet/hello_fixture.ts";
import { BINARY, ClusterNode } from "../../../harness/mod.ts";
import { PATIENT_NODE } from "../patient_node.ts";
import {
  addItem,
  deployStock,
  expectItems,
  expectItemsInBackup,
  makeOwner,
  setBackupKey,
  untilBackedUp,
} from "../stock_service_fixture.ts";
import { FROM_BACKUP } from "../upgrade_methods.ts";
import type { StoredThing } from "./check_interface.ts";

/** `data/` and `copies/` of an owner and a follower, the owner's record in the store, and a backup in a folder. */
export const copiedData: StoredThing = {
  title: "data has its rows and files, its follower catches up and takes over, and its backup continues",
  async make(node, released, cleanup) {
    const backup = join(node.folder, "stock-backup");
    mkdirSync(backup);
    const follower = cleanup.use(new ClusterNode("dave", { ...PATIENT_NODE, command: [released] }));
    await follower.up();
    await follower.join(await node.token());
    await untilNodeSpecsKnown([node, follower]);
    await setBackupKey(node);
    await deployStock(node, ["copies = 2", "min_copies = 1", `backup = "${backup}"`]);
    await makeOwner(node, 2);
    await addItem(node, "copied");
    const early = await untilBackedUp(node);
    // The follower is off during the upgrade, so its copy cannot hide a loss in the owner's home.
    await follower.ok(["down"]);
    await addItem(node, "alone");
    await untilBackedUp(node);

    return async (upgrade) => {
      if (upgrade === FROM_BACKUP) await node.ok(["data", "takeover", "stock", "--yes"]);
      await expectItems(node, ["copied", "alone"]);
      // A restored node may be older than the backup of its data, so it continues that backup only after restoring it.
      if (upgrade === FROM_BACKUP) await node.ok(["data", "restore", "stock", "--yes"]);
      await addItem(node, "upgraded");
      const all = ["copied", "alone", "upgraded"];
      await expectItemsInBackup(node, early, ["copied"]);
      await expectItemsInBackup(node, await untilBackedUp(node), all);
      follower.command = [BINARY];
      await follower.up();
      await makeOwner(follower, 2);
      await expectItems(follower, all);
    };
  },
};
