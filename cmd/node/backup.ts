import { counted, formatSize } from "../../lib/base/mod.ts";
import { writeBackup } from "../../lib/agent/backup/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { remoteSession } from "../remote/current_session.ts";
import { fetchBackup } from "../remote/backup_transfer.ts";

/** `cell backup` */
export function command(): AnyCommand {
  return createCommand("backup", {
    description: "Save this node in one file that only you can read: its settings, the deployed services " +
      "with code, environment and what they wrote into data/, and the events that wait. Services go on meanwhile.",
    examples: [
      ["cell backup /mnt/usb/pi.backup", "replaces the previous file"],
      ["cell backup --keys pi.backup", "with the node's identity"],
      ["cell restore pi.backup", "bring it back, here or on another machine"],
    ],
    notes: "With --keys, a reader of the file can take the node's place in its cluster.\n" +
      "A service with [cell.data] is saved as of one moment, and so is each SQLite\n" +
      "database unless a service keeps it locked. The command names each service that\n" +
      "may not start from the backup, and still exits with 0.",
  })
    .argument("<file>", "a new file, or a backup that is to be replaced")
    .option("--keys", "include the node's keys, and its authority key if it has one")
    .option("--no-data", "without the folders of services, and without events")
    .option("--json", "print { file, bytes, services, warnings }")
    .action(async (file, { json, ...options }) => {
      const remote = remoteSession()?.client;
      const written = await (remote ? fetchBackup(remote, file, options) : writeBackup(file, options));
      for (const warning of written.warnings) say(`warn: ${warning}`);
      if (json) return await printJson(written);
      say(`${written.file}: ${counted(written.services.length, "service")}, ${formatSize(written.bytes)}`);
    });
}
