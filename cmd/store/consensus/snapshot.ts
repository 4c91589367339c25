import { Argument } from "@commander-js/extra-typings";
import { formatSize, SECOND } from "../../../lib/base/mod.ts";
import { restoreSnapshot, saveSnapshot, STORE } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { withStore } from "../kv/open_store.ts";
import { consistencyOption } from "../kv/store_options.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson } from "../../terminal/stdout.ts";

/** `cell consensus snapshot` */
export function snapshotCommand(program: Program): AnyCommand {
  return createSubcommand("snapshot", "save the store in a file, or restore it", {
    description: "Save the whole store in one file while it serves, or fill a new store from one.",
    examples: [
      ["cell consensus snapshot save store.snapshot", "replaces the previous file"],
      ["cell consensus snapshot save old.snapshot --consistency stale", "what one member has, without a majority"],
      ["cell consensus snapshot restore store.snapshot", "a new store, before cell deploy consensus"],
    ],
    notes: "Only its owner can read the file. It has all keys with their revisions, and the\n" +
      "access rules.\n\n" +
      "To replace a store that has lost its majority: cell consensus recover.",
  })
    .addArgument(new Argument("<action>", "what to do").choices(["save", "restore"] as const))
    .argument("<file>", "a new file, or a snapshot")
    .addOption(consistencyOption())
    .option("--json", "print { file, bytes }, or { file, revision }")
    .action(async (action, file, { consistency, json }) => {
      if (action === "restore") return await restore(file, json);
      const bytes = await withStore(program, (store) => saveSnapshot(store, file, consistency));
      if (json) await printJson({ file, bytes });
      say(`${file}: ${formatSize(bytes)}`);
    });
}

async function restore(file: string, isJson: boolean | undefined): Promise<void> {
  const { bootstrapFromSnapshot } = await import("../../../lib/store/mod.ts");
  const onWait = (waitMs: number) => say(`waiting ${waitMs / SECOND} s to see whether the store has a majority`);
  const { revision, isRunning } = await restoreSnapshot(file, (bytes) => bootstrapFromSnapshot(STORE, bytes, onWait));
  if (isJson) await printJson({ file, revision });
  say(`the store has the keys of ${file}, and goes on from revision ${revision}`);
  if (!isRunning) say("start it with: cell deploy consensus");
}
