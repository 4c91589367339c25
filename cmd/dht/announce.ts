import { Option } from "@commander-js/extra-typings";
import { counted, OutcomeError, SECOND, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { countWithin } from "../options/parse_count.ts";
import { parseName } from "../store/kv/store_options.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { bootstrapOption, parseTtl, withDht } from "./open_dht.ts";
import { given } from "../options/given_options.ts";

const INFO_HASH = "an info-hash of 40 hexadecimal digits; any other text stands for its SHA-1";

const parsePort = countWithin(1, 65_535);

/** `cell dht announce` */
export function announceCommand(program: Program): AnyCommand {
  return createSubcommand("announce", "say that this machine provides something", {
    description: "Say that this machine provides something at a port. This node says so again every 15 minutes.",
    examples: [
      ["cell dht announce photos 8080", "and cell dht peers photos elsewhere"],
      ["cell dht announce photos --stop", "others forget it within 35 minutes"],
    ],
  })
    .argument("<key>", INFO_HASH, parseName)
    .argument("[port]", "where it is provided (default: the DHT's port)", parsePort)
    .option("-p, --port <number>", "the same as the second argument", parsePort)
    .addOption(new Option("--ttl <duration>", "stop after this long").argParser(parseTtl).conflicts("bootstrap"))
    .addOption(new Option("--stop", "announce it no more").conflicts(["port", "ttl", "bootstrap"]))
    .addOption(bootstrapOption())
    .option("--json", "print { info_hash, copies }")
    .action(async (key, operand, { port = operand, ttl, stop, bootstrap, json }) => {
      if (operand !== undefined && port !== operand) {
        throw new UsageError(`expected one port, found ${operand} and ${port}`);
      }
      if (bootstrap !== undefined && port === undefined) {
        throw new UsageError("--bootstrap needs a port to announce: the command's own closes when it ends");
      }
      await withDht(program, bootstrap, async (dht) => {
        if (stop) {
          if (!await dht.withdraw({ key })) throw new OutcomeError(`this node does not announce "${key}"`, EXIT.noKey);
          return;
        }
        const announced = await dht.announce({ key, ...given({ port, ttl_secs: ttl && ttl / SECOND }) });
        if (json) return await printJson(announced);
        if (announced.copies === 0) {
          return say(
            `no node has stored ${announced.info_hash} yet, because this one knows no other. It tries again when it does`,
          );
        }
        say(`announced ${announced.info_hash} at ${counted(announced.copies, "node")}`);
      });
    });
}

/** `cell dht peers` */
export function peersCommand(program: Program): AnyCommand {
  return createSubcommand("peers", "list who provides something", {
    description: "List the machines that have announced an info-hash. Anybody can announce anything.",
    examples: [
      ["cell dht peers photos", "HOST:PORT on each line"],
      ["cell dht peers photos --json", "an array of them"],
    ],
  })
    .argument("<key>", INFO_HASH, parseName)
    .addOption(bootstrapOption())
    .option("--json", "print an array")
    .action(async (key, { bootstrap, json }) => {
      const peers = await withDht(program, bootstrap, (dht) => dht.providers({ key }));
      if (json) return await printJson(peers);
      if (peers.length === 0) say("nobody has announced it");
      await printLines(peers);
    });
}
