import { Option } from "@commander-js/extra-typings";
import { CellError, counted, KIB, SECOND, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../command/command.ts";
import { valueOf } from "../store/kv/item_format.ts";
import { conditionFailed, noKey, parseRevision } from "../store/kv/store_options.ts";
import { readStdin } from "../terminal/read_bounded.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { isHash } from "./get.ts";
import { itemHash, itemKey, plainSaltOption } from "./item_key.ts";
import { bootstrapOption, keyOption, parseTtl, withDht } from "./open_dht.ts";
import { given } from "../options/given_options.ts";

/** The maximum size of a DHT value. It repeats the limit of `lib/dht/values`, which this command does not load. */
const STDIN_BYTES_MAX = 256 * KIB;
const TOO_LONG = `stdin: the value is too long: expected at most ${STDIN_BYTES_MAX} bytes`;

/** `cell dht put` */
export function putCommand(program: Program): AnyCommand {
  return createSubcommand("put", "sign a value and store it", {
    description: "Sign a value and store it at the 20 nearest nodes. This node republishes it while it lives. " +
      "Everybody can read it, and only its author can change it.",
    examples: [
      ["cell dht put color blue", "text stays text"],
      ["cell dht put logo - < logo.png", "bytes from stdin, up to 256 KiB"],
      ["cell dht put color red --cas 1", "only if its number is still 1"],
      ["cell dht put --immutable hello", "prints the hash to get it by"],
    ],
    notes: "Exit code 7 if --cas did not hold.",
  })
    .argument("<key>", "any text; without a key the value stands here")
    .argument("[value]", "- reads stdin")
    .addOption(new Option("--immutable", "no key: it is found by its hash").conflicts(["cas", "key", "unlisted"]))
    .option("--cas <seq>", "only if this is the current number; 0: if there is no value", parseRevision)
    .addOption(new Option("--ttl <duration>", "remove it after this long").argParser(parseTtl).conflicts("bootstrap"))
    .option("--single", "refuse a value that needs chunks: above 996 bytes")
    .option("--unlisted", "readers have to name the author")
    .addOption(plainSaltOption().conflicts("immutable"))
    .addOption(keyOption())
    .addOption(bootstrapOption())
    .option("--json", "print { hash, author, seq, copies, chunks }")
    .action(async (first, second, options) => {
      const { immutable, plainSalt, cas, ttl, single, unlisted, key: private_key, bootstrap, json } = options;
      if (!plainSalt && (second === undefined) !== (immutable === true)) {
        throw new UsageError("expected a key and a value, or --immutable and only a value");
      }
      const named = immutable ? {} : itemKey(second === undefined ? undefined : first, plainSalt);
      const text = second ?? first;
      const value = text === "-" ? valueOf(await readStdin(STDIN_BYTES_MAX, TOO_LONG)) : text;
      const request = {
        value,
        ...named,
        ...given({ cas, ttl_secs: ttl && ttl / SECOND, single, unlisted, private_key }),
      };
      const { stored, isOnlyHere } = await withDht(program, bootstrap, async (dht) => {
        const stored = await dht.store(request);
        return { stored, isOnlyHere: stored.copies === 1 && !(await dht.stats()).is_read_only };
      }).catch((error: unknown) => {
        const isConflict = error instanceof CellError && (error.data as { conflict?: true } | undefined)?.conflict;
        throw isConflict ? conditionFailed(error.message) : error;
      });
      if (json) return await printJson(stored);
      if (immutable) await printLines([stored.hash]);
      const whose = stored.author === undefined ? "" : `, number ${stored.seq} of ${stored.author}`;
      const end = bootstrap === undefined ? "" : "; nobody republishes it, so it ends in 2 hours";
      say(`stored at ${counted(stored.copies, "node")}${whose}${end}`);
      if (isOnlyHere) {
        say("only this node has it: no other node is known, or none accepted it. Nodes that join later get a copy.");
      }
    });
}

/** `cell dht rm` */
export function rmCommand(program: Program): AnyCommand {
  return createSubcommand("rm", "remove a value", {
    description: "Remove the value of a key. Exit code 6 if there is none.",
    examples: [
      ["cell dht rm color", "readers find nothing from now on"],
      ["cell dht rm --immutable HASH", "not republished: it ends in 2 hours"],
    ],
  })
    .argument("[key]", "the key")
    .option("--immutable", "it is a hash")
    .addOption(plainSaltOption().conflicts("immutable"))
    .addOption(keyOption())
    .addOption(bootstrapOption())
    .option("--json", "print { key }")
    .action(async (word, { immutable, plainSalt, key: private_key, bootstrap, json }) => {
      const named = immutable ? itemHash(word) : itemKey(word, plainSalt);
      const { key } = named;
      const request = immutable ? { hash: key } : { ...named, ...given({ private_key }) };
      if (!await withDht(program, bootstrap, (dht) => dht.remove(request))) {
        if (!immutable && isHash(key)) say("the hash of an immutable value needs --immutable");
        throw noKey(key);
      }
      if (json) await printJson({ key });
    });
}
