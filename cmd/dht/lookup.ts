import { jsonText } from "../../lib/base/mod.ts";
import type { Step } from "../../lib/dht/role_api.ts";
import { type AnyCommand, createSubcommand, type Program } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type Column, table } from "../terminal/table.ts";
import { isHash } from "./get.ts";
import { itemKey, plainSaltOption } from "./item_key.ts";
import { authorOption, bootstrapOption, withDht } from "./open_dht.ts";
import { given } from "../options/given_options.ts";

const COLUMNS: readonly Column[] = [
  { title: "NODE", align: "left" },
  { title: "ADDRESS", align: "left" },
  { title: "BITS", align: "right" },
  { title: "VALUE", align: "left" },
];

/** `cell dht lookup` */
export function lookupCommand(program: Program): AnyCommand {
  return createSubcommand("lookup", "show the nodes nearest to a key, and the way there", {
    description: "List the nodes nearest to a key or hash: how many leading bits each shares with it, and whether it " +
      "holds the value.",
    examples: [
      ["cell dht lookup color", "where its value lies"],
      ["cell dht lookup color --trace", "each hop, as it happens"],
    ],
  })
    .argument("[key]", "a key or a hash")
    .addOption(authorOption())
    .addOption(plainSaltOption())
    .option("--trace", "print each query and answer first")
    .addOption(bootstrapOption())
    .option("--json", "print an array; with --trace an object on each line")
    .action(async (word, { author, plainSalt, trace, bootstrap, json }) => {
      const byKey = { ...itemKey(word, plainSalt), ...given({ author }) };
      const wanted = isHash(byKey.key) && author === undefined && !plainSalt ? { hash: byKey.key } : byKey;
      const closest: Step[] = [];
      await withDht(program, bootstrap, async (dht) => {
        for await (const step of dht.lookup(wanted)) {
          if (step.kind === "closest") closest.push(step);
          if (trace && (json || step.kind !== "closest")) await printLines([json ? jsonText(step) : stepLine(step)]);
        }
      });
      if (json) return trace ? undefined : await printJson(closest);
      if (closest.length === 0) return say("no other node has answered; `cell dht join HOST:PORT` enters a network");
      const rows = closest.map((one) => [one.node, one.address, `${one.shared_bits}`, one.has_value ? "yes" : "no"]);
      await printLines([...trace ? [""] : [], ...table(COLUMNS, rows)]);
    });
}

function stepLine({ kind, at_ms, hop, path, node, address, shared_bits, nodes, has_value }: Step): string {
  const answer = nodes === undefined ? "" : `, ${nodes} nodes${has_value ? " and the value" : ""}`;
  const when = `${at_ms.toFixed(1).padStart(7)} ms  hop ${hop}  path ${path}`;
  return `${when}  ${kind.padEnd(6)}  ${node.slice(0, 8)}  ${address}  ${shared_bits} bits${answer}`;
}
