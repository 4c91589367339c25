import { Option } from "@commander-js/extra-typings";
import { CellError, jsonText, MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { Found } from "../../lib/dht/role_api.ts";
import { type AnyCommand, createSubcommand, type Program } from "../command/command.ts";
import { durationWithin } from "../options/duration.ts";
import { valueText } from "../store/kv/item_format.ts";
import { noKey } from "../store/kv/store_options.ts";
import { printData, printJson, StreamOutput } from "../terminal/stdout.ts";
import { outputAbortSignal } from "../terminal/output_abort_signal.ts";
import { itemHash, itemKey, plainSaltOption } from "./item_key.ts";
import { authorOption, bootstrapOption, withDht } from "./open_dht.ts";
import { given } from "../options/given_options.ts";

/**
 * The maximum number of times that `cell dht watch` reconnects, one second apart, to the DHT service, which may be
 * restarting.
 */
const RECONNECTS_MAX = 30;

/** Whether a word can be the hash of an immutable value, or an info-hash. */
export function isHash(word: string): boolean {
  return /^[0-9a-f]{40}$/i.test(word);
}

/** `cell dht get` */
export function getCommand(program: Program): AnyCommand {
  return createSubcommand("get", "print a value", {
    description: "Print the newest value of a key, or the immutable value with a hash. Exit code 6 if there is none.",
    examples: [
      ["cell dht get color", "blue"],
      ["cell dht get color --author ed25519:...", "that author's, and nobody else's"],
      ["cell dht get logo --raw > logo.png", "exactly its bytes, no new line"],
    ],
    notes: "Anybody can put a value of their own under any key. Name the author whenever it\nmatters who wrote it.",
  })
    .argument("[key]", "a key or a hash")
    .addOption(authorOption())
    .addOption(new Option("--immutable", "it is a hash").conflicts(["author", "plainSalt"]))
    .addOption(plainSaltOption())
    .option("-r, --raw", "nothing but the value")
    .addOption(bootstrapOption())
    .option("--json", "print { value, hash, author, seq }")
    .action(async (word, { author, immutable, plainSalt, raw, bootstrap, json }) => {
      const byKey = { ...immutable ? itemHash(word) : itemKey(word, plainSalt), ...given({ author }) };
      const { key } = byKey;
      const found = await withDht(program, bootstrap, async (dht) => {
        if (immutable) return await dht.get({ hash: key });
        const mayBeHash = isHash(key) && author === undefined && !plainSalt;
        // Try the word as a hash first, since anybody could publish a different value under a key with that spelling.
        return (mayBeHash ? await dht.get({ hash: key }) : null) ?? await dht.get(byKey);
      });
      if (found === null) throw noKey(key);
      if (json) return await printJson(foundJson(found));
      await printData(found.value);
      if (!raw) await printData("\n");
    });
}

/** `cell dht watch` */
export function watchCommand(program: Program): AnyCommand {
  return createSubcommand("watch", "print a value whenever it changes", {
    description: "Print the value of a key now and whenever it has changed. The network is asked at intervals, so a " +
      "value that lasts shorter may be missed.",
    examples: [
      ["cell dht watch color", "NUMBER and VALUE; - while there is none"],
      ["cell dht watch color --json", "an object on each line, or null"],
    ],
  })
    .argument("[key]", "the key")
    .addOption(authorOption())
    .addOption(plainSaltOption())
    .option("--interval <duration>", "between two lookups (default: 5s)", durationWithin(SECOND, 60 * MINUTE))
    .addOption(bootstrapOption())
    .option("--json", "print an object for each change")
    .action(async (key, { author, plainSalt, interval, bootstrap, json }) => {
      const request = {
        ...itemKey(key, plainSalt),
        ...given({ author, interval_secs: interval && interval / SECOND }),
      };
      const output = new StreamOutput();
      const aborted = new Promise((resolve) => outputAbortSignal().addEventListener("abort", resolve));
      let shown: string | undefined;
      let failures = 0;
      const follow = async (values: AsyncIterable<Found | null>): Promise<void> => {
        for await (const found of values) {
          failures = 0;
          const line = json
            ? jsonText(found && foundJson(found))
            : found
            ? `${found.seq}\t${valueText(found.value)}`
            : "-";
          if (line !== shown) await output.write(`${line}\n`);
          shown = line;
        }
      };
      for (let isEnded = false; !isEnded;) {
        try {
          await withDht(program, bootstrap, (dht) => Promise.race([follow(dht.watch(request)), aborted]));
          isEnded = true;
        } catch (error) {
          const isAway = error instanceof CellError && (error.code === "UNAVAILABLE" || error.code === "NOT_FOUND");
          if (!isAway || shown === undefined || ++failures > RECONNECTS_MAX) throw error;
          isEnded = await Promise.race([Bun.sleep(SECOND).then(() => false), aborted.then(() => true)]);
        }
      }
      await output.end();
    });
}

/** Converts a result to JSON, with the field `value` for text or `base64` for bytes. */
function foundJson({ value, ...rest }: Found): object {
  return typeof value === "string" ? { value, ...rest } : { base64: value.toBase64(), ...rest };
}
