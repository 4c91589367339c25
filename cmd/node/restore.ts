import { resolve } from "node:path";
import { restoreBackup } from "../../lib/backup/home/mod.ts";
import { CellError, counted, nameList, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { ENV_FILE, givenKey, WITH_ACCESS } from "../restore/place_options.ts";
import { TIME_FORMS } from "../options/time.ts";
import { isRestorePlace } from "../remote/placement.ts";

/** `cell restore` */
export function command(): AnyCommand {
  return createCommand("restore", {
    description: "Make this machine the node of a backup, and start it. For a file, the agent has to be down, " +
      "and `cell up` starts it.",
    examples: [
      ["cell restore s3://bucket/home --env-file .env.s3", "asks for the key"],
      ["cell restore /mnt/usb/home --drill", "only rehearses it"],
      ["cell restore pi.backup && cell up", "a file of cell backup"],
    ],
    notes: "The replaced files are kept in the home. A damaged backup or an interruption\n" +
      "leaves the home unchanged. Scripts give the key as CELL_BACKUP_KEY.",
  })
    .argument("<file>", "a file of cell backup, or a place of cell backup --to")
    .option("--env-file <file>", ENV_FILE)
    .option("--at <time>", TIME_FORMS)
    .option("--with-access", WITH_ACCESS)
    .option("--drill", "start it in a temporary home, without a network")
    .option("--yes", "do not ask")
    .option("--json", "print { node, services, ... }")
    .action(async (file, options) => {
      if (isRestorePlace(file)) {
        const { restorePlace } = await import("./restore_place.ts");
        return await restorePlace(/^s3:/i.test(file) ? file : resolve(file), options);
      }
      const { json, yes, withAccess, ...ofPlace } = options;
      if (Object.keys(ofPlace).length > 0) {
        throw new UsageError(
          `there is no folder ${file}. Mount its disk, or name the backup's s3://BUCKET/PREFIX`,
        );
      }
      const { kept, copied, eventsSetAside, ...restored } = await restoreBackup(file, async () => {
        const key = await givenKey(!yes);
        if (key !== undefined || yes) return key;
        throw new CellError(
          "FAILED_PRECONDITION",
          "its secrets are sealed. Give its key as CELL_BACKUP_KEY, or add --yes to restore all but the secrets",
        );
      }, withAccess);
      warn(restored.warnings);
      if (eventsSetAside > 0) {
        warn([
          `the backup lacks ${eventsSetAside} of the events that were kept here, so they are not delivered. To have this ` +
          `home's events instead of the backup's, put ${restored.replaced}/events in the place of ${restored.home}/events ` +
          "before cell up",
        ]);
      }
      if (kept.length > 0) {
        say(
          `If other nodes know of later changes to ${nameList(kept)}, those win; cell rollback undoes a release.`,
        );
      }
      for (const service of copied) {
        say(
          `${service} does not start from these files by itself. If no other node has its data, run after cell up: cell data takeover ${service}`,
        );
      }
      if (json) return await printJson({ ...restored, replaced: restored.replaced ?? null });
      const { home, node, createdAt, services, replaced } = restored;
      const when = createdAt.toISOString().slice(0, 16).replace("T", " ");
      say(`${home} is node ${node} as of ${when} UTC, with ${counted(services.length, "service")}`);
      if (replaced !== undefined) {
        say(`The files from before are in ${replaced}: remove them when you no longer need them.`);
      }
      say("Start it: cell up");
    });
}
