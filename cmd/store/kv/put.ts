import { Option } from "@commander-js/extra-typings";
import { MIB, MINUTE, SECOND, toCellError } from "../../../lib/base/mod.ts";
import { type Condition, isSilence, type StoreClient, type Value } from "../../../lib/store/client/mod.ts";
import { VALUE_BYTES_MAX } from "../../../lib/store/kv/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { countWithin } from "../../options/parse_count.ts";
import { durationWithin } from "../../options/duration.ts";
import { readStdin } from "../../terminal/read_bounded.ts";
import { printJson } from "../../terminal/stdout.ts";
import { valueOf } from "./item_format.ts";
import { withStore } from "./open_store.ts";
import { conditionFailed, parseName, parseRevision, timeoutOption } from "./store_options.ts";

/** Parses the duration of a lease, from one second to one year. */
const parseTtl = durationWithin(SECOND, 365 * 24 * 60 * MINUTE);
/** The maximum number of attempts if the lease of `--ttl` expires before the key is written. */
const LEASE_ATTEMPTS_MAX = 3;
const TOO_LONG = `stdin: a value has at most ${VALUE_BYTES_MAX / MIB} MiB: store it in parts, or elsewhere`;

interface PutOptions {
  lease?: number;
  ttl?: number;
  ifAbsent?: true;
  ifRevision?: number;
}

/** `cell kv put` */
export function putCommand(program: Program): AnyCommand {
  return createSubcommand("put", "give a key a value", {
    description: "Give a key a value. Exit code 7 if a condition did not hold: then nothing was written.",
    examples: [
      ["cell kv put color blue", "text stays text"],
      ["cell kv put logo - < logo.png", "bytes from stdin, unchanged"],
      ["cell kv put leader $HOSTNAME --if-absent --ttl 30s", "the first one wins, for 30 s"],
      ["cell kv put color red --if-revision 12", "only if nobody has changed it"],
    ],
  })
    .argument("<key>", "up to 4 KiB", parseName)
    .argument("<value>", "up to 1 MiB; - reads stdin")
    .addOption(new Option("--if-absent", "only if the key does not exist").conflicts("ifRevision"))
    .option("--if-revision <number>", "only if its value is of this revision (mod_revision)", parseRevision)
    .addOption(
      new Option("--ttl <duration>", "the key expires after this time, such as 30s").argParser(parseTtl)
        .conflicts("lease"),
    )
    .option("--lease <id>", "the key expires with this lease", countWithin(1, Number.MAX_SAFE_INTEGER))
    .addOption(timeoutOption())
    .option("--json", "print { revision, lease }")
    .action(async (key, text, { timeout, json, ...options }) => {
      const value = text === "-" ? valueOf(await readStdin(VALUE_BYTES_MAX, TOO_LONG)) : text;
      await withStore(program, async (store) => {
        const { lease, written } = await putWithLease(store, key, value, options);
        if (written === undefined) {
          // Revoke the lease, since no key was written with it. A failure does no harm, because the lease expires by
          // itself.
          if (options.ttl !== undefined) await store.ask("revoke", { lease: lease! }).catch(() => {});
          throw conditionFailed(
            `"${key}" ${options.ifAbsent ? "exists" : "has another revision"}: nothing was written`,
          );
        }
        if (json) await printJson({ revision: written, lease: lease ?? null });
      }, { timeout });
    });
}

/** The lease of `--ttl` may end while the write waits for the store. Then the write is made again with a new lease. */
async function putWithLease(
  store: StoreClient,
  key: string,
  value: Value,
  options: PutOptions,
): Promise<{ lease: number | undefined; written: number | undefined }> {
  for (let attempt = 1;; attempt++) {
    const lease = await leaseFor(store, options);
    try {
      const item = { key, value, ...(lease === undefined ? {} : { lease }) };
      return { lease, written: await put(store, item, conditionsOn(key, options)) };
    } catch (error) {
      const hasEnded = options.ttl !== undefined && toCellError(error).code === "NOT_FOUND" && !isSilence(error);
      if (!hasEnded || attempt === LEASE_ATTEMPTS_MAX) throw error;
    }
  }
}

/** Writes an item and returns the revision, or undefined if a condition did not hold. */
async function put(
  store: StoreClient,
  item: { key: string; value: Value; lease?: number },
  conditions: readonly Condition[],
): Promise<number | undefined> {
  if (conditions.length === 0) return (await store.write(item)).revision;
  const { succeeded, revision } = await store.txn({ if: [...conditions], then: [{ op: "write", ...item }] });
  return succeeded ? revision : undefined;
}

function conditionsOn(key: string, { ifAbsent, ifRevision }: PutOptions): Condition[] {
  return [
    ...(ifAbsent ? [{ key, exists: false }] : []),
    ...(ifRevision === undefined ? [] : [{ key, mod_revision: ifRevision }]),
  ];
}

async function leaseFor(store: StoreClient, { lease, ttl }: PutOptions): Promise<number | undefined> {
  if (ttl === undefined) return lease;
  const [granted] = await Promise.all([store.ask("lease", { ttl_secs: ttl / SECOND }), store.openSession()]);
  return granted.lease;
}
