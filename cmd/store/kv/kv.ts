import { type AnyCommand, createCommand, type Program } from "../../command/command.ts";
import { delCommand } from "./del.ts";
import { getCommand } from "./get.ts";
import { lsCommand } from "./ls.ts";
import { putCommand } from "./put.ts";
import { txnCommand } from "./txn.ts";
import { watchCommand } from "./watch.ts";

/** `cell kv` */
export function command(program: Program): AnyCommand {
  const kv = createCommand("kv", {
    description: "Keys and values that several machines agree on. `cell deploy consensus` makes the store.",
    examples: [
      ["cell kv put color blue", "and cell kv get color"],
      ["cell kv txn 'add visits 1'", "increment a counter atomically"],
      ["cell kv watch --prefix config/", "changes as they happen"],
    ],
    notes: "Exit code 6: no such key; 7: the conditions did not hold.",
  }).helpCommand(false);
  for (const create of [putCommand, getCommand, delCommand, lsCommand, watchCommand, txnCommand]) {
    kv.addCommand(create(program));
  }
  return kv;
}
