import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { printData, printJson } from "../../terminal/stdout.ts";
import { itemJson } from "./item_format.ts";
import { withStore } from "./open_store.ts";
import { consistencyOption, noKey, parseName, parseRevision, timeoutOption } from "./store_options.ts";
import { given } from "../../options/given_options.ts";

/** `cell kv get` */
export function getCommand(program: Program): AnyCommand {
  return createSubcommand("get", "print the value of a key", {
    description: "Print the value of a key and a new line. Exit code 6 if there is no such key.",
    examples: [
      ["cell kv get color", "blue"],
      ["cell kv get logo --raw > logo.png", "exactly its bytes, no new line"],
      ["cell kv get color --json", "with its revisions and lease"],
    ],
  })
    .argument("<key>", "the key", parseName)
    .option("-r, --raw", "nothing but the value")
    .option("--revision <number>", "as it was at this revision", parseRevision)
    .addOption(consistencyOption())
    .addOption(timeoutOption())
    .option("--json", "print { key, value, mod_revision, ... }")
    .action(async (key, { raw, revision, consistency, timeout, json }) => {
      await withStore(program, async (store) => {
        const item = await store.read({ key, ...given({ revision, consistency }) });
        if (item === null) throw noKey(key);
        if (json) return await printJson(itemJson(item));
        await printData(item.value);
        if (!raw) await printData("\n");
      }, { timeout });
    });
}
