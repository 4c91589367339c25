import { counted, UsageError } from "../../../lib/base/mod.ts";
import { deletePrefix } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson } from "../../terminal/stdout.ts";
import { withStore } from "./open_store.ts";
import { selectedKeys } from "./key_selection.ts";
import { noKey, parseName, timeoutOption } from "./store_options.ts";

/** `cell kv del` */
export function delCommand(program: Program): AnyCommand {
  return createSubcommand("del", "delete a key, or all with a prefix", {
    description: "Delete a key, or all keys that begin with a prefix. Exit code 6 if a KEY does not exist.",
    examples: [
      ["cell kv del color", "one key"],
      ["cell kv del --prefix tmp/", "all below tmp/"],
      ["cell kv del --all", "every key but the agents' own"],
    ],
  })
    .argument("[key]", "the key", parseName)
    .option("--prefix <prefix>", "all keys that begin with it", parsePrefix)
    .option("--all", "all keys but the agents' own")
    .addOption(timeoutOption())
    .option("--json", "print { count, revision }")
    .action(async (key, { prefix, all, timeout, json }) => {
      if (all && (key ?? prefix) !== undefined) {
        throw new UsageError("--all is about all keys: give no key or prefix with it");
      }
      const keys = all ? { prefix: "" } : selectedKeys(key, prefix);
      await withStore(program, async (store) => {
        const deleted = await ("prefix" in keys ? deletePrefix(store, keys.prefix) : store.delete(keys));
        if (json) await printJson(deleted);
        if (key !== undefined && deleted.count === 0) throw noKey(key);
        if (key === undefined) say(`${counted(deleted.count, "key")} deleted`);
      }, { timeout });
    });
}

/** Rejects an empty prefix. It would match all keys, and usually comes from an unset shell variable. */
function parsePrefix(prefix: string): string {
  if (prefix !== "") return prefix;
  throw new UsageError("expected the beginning of some keys, found an empty word. --all deletes all keys");
}
