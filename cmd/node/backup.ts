import { Option } from "@commander-js/extra-typings";
import { counted, formatSize, UsageError } from "../../lib/base/mod.ts";
import { storedPublicKey } from "../../lib/backup/cluster/mod.ts";
import { writeBackup } from "../../lib/backup/home/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { remoteSession } from "../remote/current_session.ts";
import { fetchBackup } from "../remote/backup_transfer.ts";
import { collect } from "../options/repeatable.ts";
import { ENV_FILE, givenKey } from "../restore/place_options.ts";

/** `cell backup` */
export function command(): AnyCommand {
  return createCommand("backup", {
    description: "Back the cluster up continuously to a bucket or a folder, or save this node once in a file " +
      "that only you can read. Services go on meanwhile.",
    examples: [
      ["cell backup --to s3://bucket/home --env-file .env.s3", "shows the key"],
      ["cell backup --keys pi.backup", "this node, with its identity"],
    ],
    notes: "With --keys, a reader of the file can take the node's place in its cluster.\n" +
      "Without it, secrets are sealed for CELL_BACKUP_KEY, or else for the key of --to.",
  })
    .argument("[file]", "a new file, or a backup that is to be replaced")
    .addOption(
      new Option("--to <place>", "s3://BUCKET/PREFIX, a folder on the node, or off").conflicts(["keys", "data"]),
    )
    .option("--env-file <file>", ENV_FILE)
    .option("--deputy <node>", "one more node that writes the bucket while this one is away, or off")
    .option("--new-key", "replace the backup's key with a generated one")
    .option("--yes", "do not ask before naming a deputy or replacing the key")
    .option("--include <folder>", "also back up this host folder of a service", collect)
    .option("--exclude <folder>", "let the backup lack it, or another node's own service", collect)
    .option("--keys", "include the node's keys, and its authority key")
    .option("--no-data", "without the folders of services, and without events")
    .option("--json", "print { file, bytes, services, warnings }")
    .action(async (file, { json, to, envFile, include, exclude, deputy, newKey, yes, ...options }, command) => {
      const isOfCluster = (to ?? deputy ?? newKey ?? include ?? exclude) !== undefined;
      if (isOfCluster && file === undefined) {
        const { backUpToPlace, changeChoices } = await import("./backup_to_place.ts");
        const settings = { envFile, json, include, exclude, deputy, newKey, yes };
        return await ((to ?? deputy ?? newKey) === undefined ? changeChoices(settings) : backUpToPlace(to, settings));
      }
      if (file === undefined) return command.error("error: missing required argument 'file'");
      if (isOfCluster || envFile !== undefined) throw new UsageError("give either FILE, or --to with --env-file");
      const remote = remoteSession()?.client;
      const publicKey = options.keys ? undefined : (await givenKey())?.publicKey;
      const written = await (remote
        ? fetchBackup(remote, file, { ...options, publicKey })
        : writeBackup(file, { ...options, publicKey: publicKey ?? storedPublicKey() }));
      for (const warning of written.warnings) {
        say(`warn: ${warning}`);
      }
      if (json) {
        return await printJson(written);
      }
      say(`${written.file}: ${counted(written.services.length, "service")}, ${formatSize(written.bytes)}`);
    });
}
