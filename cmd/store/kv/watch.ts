import { jsonText } from "../../../lib/base/mod.ts";
import { type Change, watchKeys } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { StreamOutput } from "../../terminal/stdout.ts";
import { outputAbortSignal } from "../../terminal/output_abort_signal.ts";
import { onOneLine } from "../../terminal/escape_controls.ts";
import { itemJson, valueText } from "./item_format.ts";
import { withStore } from "./open_store.ts";
import { selectedKeys } from "./key_selection.ts";
import { parseName, parseRevision } from "./store_options.ts";

/** `cell kv watch` */
export function watchCommand(program: Program): AnyCommand {
  return createSubcommand("watch", "print changes as they happen", {
    description: "Print the changes of a key, or of all that begin with a prefix: each once, in order and without " +
      "gaps, whichever members die.",
    examples: [
      ["cell kv watch color", "REVISION, write or delete, KEY, VALUE"],
      ["cell kv watch --prefix config/ --json", "an object on each line"],
      ["cell kv watch color --from-revision 13", "what came after revision 12, too"],
    ],
  })
    .argument("[key]", "the key", parseName)
    .option("--prefix <prefix>", "all keys that begin with it")
    .option("--from-revision <number>", "begin with this revision, not with the next one", parseRevision)
    .option("--json", "print an object for each change")
    .action(async (key, { prefix, fromRevision, json }) => {
      const keys = selectedKeys(key, prefix);
      await withStore(program, async (store) => {
        const output = new StreamOutput();
        const signal = outputAbortSignal();
        for await (const change of watchKeys(store, keys, { fromRevision, signal })) {
          await output.write(`${json ? jsonText(changeJson(change)) : changeText(change)}\n`);
        }
        await output.end();
      });
    });
}

function changeText({ kind, revision, key, item }: Change): string {
  const value = item === undefined ? "" : `\t${valueText(item.value)}`;
  return `${revision}\t${kind}\t${onOneLine(key)}${value}`;
}

function changeJson({ item, ...change }: Change): object {
  return item === undefined ? change : { ...change, item: itemJson(item) };
}
