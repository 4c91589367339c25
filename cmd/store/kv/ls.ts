import type { Range } from "../../../lib/store/client/mod.ts";
import { jsonText } from "../../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { say } from "../../terminal/stderr.ts";
import { StreamOutput } from "../../terminal/stdout.ts";
import { stdoutWidth } from "../../terminal/tty.ts";
import { cutToWidth, onOneLine } from "../../terminal/escape_controls.ts";
import { itemJson, valueText } from "./item_format.ts";
import { withStore } from "./open_store.ts";
import { consistencyOption, parseRevision, timeoutOption } from "./store_options.ts";
import { given } from "../../options/given_options.ts";

/** `cell kv ls` */
export function lsCommand(program: Program): AnyCommand {
  return createSubcommand("ls", "list keys with their values", {
    description: "List all keys in order, or those that begin with a prefix, as they were at one moment.",
    examples: [
      ["cell kv ls", "KEY, tab, VALUE"],
      ["cell kv ls config/ --keys-only", "a key on each line"],
      ["cell kv ls --json | jq -r '.[].key'", "keys with any characters"],
    ],
  })
    .argument("[prefix]", "only keys that begin with it", "")
    .option("-k, --keys-only", "without values")
    .option("--revision <number>", "as they were at this revision", parseRevision)
    .addOption(consistencyOption())
    .addOption(timeoutOption())
    .option("--json", "print an array of objects")
    .action(async (prefix, { keysOnly, revision, consistency, timeout, json }) => {
      await withStore(program, async (store) => {
        const pages = store.pages({ prefix, ...given({ keys_only: keysOnly, revision, consistency }) });
        const output = new StreamOutput();
        if (json) await writeJson(pages, keysOnly === true, output);
        else await writeLines(pages, keysOnly === true, output);
        await output.end();
      }, { timeout });
    });
}

/** Writes a JSON array page by page, because the store may be too large to hold in memory. */
async function writeJson(pages: AsyncIterable<Range>, keysOnly: boolean, output: StreamOutput): Promise<void> {
  let before = "[";
  for await (const { items } of pages) {
    for (const item of items) {
      const { value: _, ...withoutValue } = item;
      await output.write(`${before}\n  ${jsonText(keysOnly ? withoutValue : itemJson(item))}`);
      before = ",";
    }
  }
  await output.write(before === "[" ? "[]\n" : "\n]\n");
}

async function writeLines(pages: AsyncIterable<Range>, keysOnly: boolean, output: StreamOutput): Promise<void> {
  const width = stdoutWidth();
  let isEmpty = true;
  for await (const { items } of pages) {
    const lines = items.map(({ key, value }) => {
      if (keysOnly) return onOneLine(key);
      if (width === undefined) return `${onOneLine(key)}\t${valueText(value)}`;
      return cutToWidth(`${onOneLine(key)}  ${valueText(value)}`, width);
    });
    if (lines.length > 0) await output.write(`${lines.join("\n")}\n`);
    isEmpty &&= lines.length === 0;
  }
  if (isEmpty) say("no keys");
}
