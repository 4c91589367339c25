import { restoreBackup } from "../../lib/agent/backup/mod.ts";
import { counted, nameList } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";

/** `cell restore` */
export function command(): AnyCommand {
  return createCommand("restore", {
    description: "Replace the contents of this home with a file of `cell backup`. The agent and its " +
      "services have to be down; `cell up` starts the restored services.",
    examples: [
      ["cell restore pi.backup && cell up", "on a new machine"],
      ["cell down && cell restore pi.backup && cell up", "where services run"],
      ["CELL_HOME=/tmp/look cell restore pi.backup", "only to look into it"],
    ],
    notes: "The files that it replaces are kept in a folder of the home, which is named.\n" +
      "Keys are replaced only by a backup that has some. A damaged backup or an\n" +
      "interruption leaves the home unchanged.",
  })
    .argument("<file>", "a backup")
    .option("--json", "print { home, node, createdAt, services, replaced, warnings }")
    .action(async (file, { json }) => {
      const { kept, copied, eventsSetAside, ...restored } = await restoreBackup(file);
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
          `Kept: ${nameList(kept)}. If other nodes know of later changes, those win; cell rollback undoes a release.`,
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
