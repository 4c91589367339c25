import { Argument } from "@commander-js/extra-typings";
import { restoreSnapshot, saveSnapshot } from "../../lib/store_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command.ts";
import type { Program } from "../commands.ts";
import { withStore } from "../kv/open_store.ts";
import { formatSize } from "../backup.ts";
import { consistencyOption } from "../kv/store_options.ts";
import { say } from "../stderr.ts";

/** `cell consensus snapshot` */
export function snapshotCommand(program: Program): AnyCommand {
  return createSubcommand("snapshot", "save the store in a file, or restore it", {
    description: "Save the whole store in one file while it serves, or fill a new store from one.",
    examples: [
      ["cell consensus snapshot save store.snapshot", "every night, over the one before"],
      ["cell consensus snapshot save old.snapshot --consistency stale", "what one member has, without a majority"],
      ["cell consensus snapshot restore store.snapshot", "into a store of one member, still empty"],
    ],
    notes: "Only its owner can read the file. It has all keys with their revisions, and the\n" +
      "access rules.",
  })
    .addArgument(new Argument("<action>", "what to do").choices(["save", "restore"] as const))
    .argument("<file>", "a new file, or a snapshot")
    .addOption(consistencyOption())
    .action(async (action, file, { consistency }) => {
      await withStore(program, async (store) => {
        if (action === "save") return say(`${file}: ${formatSize(await saveSnapshot(store, file, consistency))}`);
        say(`the store has the keys of ${file}, and goes on from revision ${await restoreSnapshot(store, file)}`);
      });
    });
}
