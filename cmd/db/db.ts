import { DATABASES, scriptCommand, sqliteCommand } from "../../lib/package/databases/mod.ts";
import { type AnyCommand, createCommand, createSubcommand, type Program } from "../command/command.ts";
import { relayCommand } from "../exec/relay_command.ts";
import { connectToServiceNode } from "../exec/service_node.ts";
import { countWithin } from "../options/parse_count.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { printJson } from "../terminal/stdout.ts";
import { onlyDatabase } from "./only_database.ts";

const SERVICE = "the database's service (default: the only one of this application)";
const MAJOR_MAX = 99;

/** `cell db` */
export function command(program: Program): AnyCommand {
  return createCommand("db", {
    description: "Work with the PostgreSQL, MariaDB, Redis or SQLite of an application.",
    examples: [
      ["cell db shell", "its client, with the right user and database"],
      ["cell db rotate-password", "a new password, and no request fails"],
      ["cell db upgrade --to 18", "the next major version of PostgreSQL"],
    ],
  }).helpCommand(false).addCommand(shellCommand()).addCommand(rotateCommand()).addCommand(upgradeCommand(program));
}

function shellCommand(): AnyCommand {
  return createSubcommand("shell", "open psql, mariadb, redis-cli or sqlite3", {
    description: "Open the client of a database, with the user and the database of the application.",
    examples: [
      ["cell db shell", "in the application's folder"],
      ["cell db shell shop-postgres < report.sql", "stops at the first error"],
    ],
    notes: "The exit code is the client's.",
  })
    .argument("[service]", SERVICE, parseDeployedName)
    .option("--json", "print Cell's own failure as an object")
    .action(async (named) => {
      const service = named ?? await onlyDatabase("or SQLite");
      await using agent = await connectToServiceNode(service, undefined);
      const { server, secret, volumes } = await agent.database(service);
      const database = DATABASES.find(({ name }) => name === server);
      if (database === undefined) return await relayCommand(agent, "exec", service, sqliteCommand(service, volumes));
      await relayCommand(agent, "execInside", service, scriptCommand(database, database.shell, secret ?? undefined));
    });
}

function rotateCommand(): AnyCommand {
  return createSubcommand("rotate-password", "change the password in the database and its users", {
    description: "Give a database and all its users a new, random password. The database keeps running, and " +
      "accepts both passwords until its users have the new one.",
    examples: [["cell db rotate-password", "run it again to finish an interrupted change"]],
  })
    .argument("[service]", SERVICE, parseDeployedName)
    .option("--json", "print { service, secret, users }")
    .action(async (named, { json }) => {
      const { rotatePassword } = await import("./rotate_password.ts");
      const rotated = await rotatePassword(named ?? await onlyDatabase("servers"));
      if (json) await printJson(rotated);
    });
}

function upgradeCommand(program: Program): AnyCommand {
  return createSubcommand("upgrade", "move PostgreSQL to a new major version", {
    description: "Stop PostgreSQL and its users, load a dump into a new folder of the new version, and start them " +
      "again. It keeps the old folder, and goes back to it if the load fails.",
    examples: [["cell db upgrade --to 18", "in the application's folder; it changes cell.toml"]],
  })
    .argument("[service]", SERVICE, parseDeployedName)
    .requiredOption("--to <major>", "the new major version", countWithin(1, MAJOR_MAX))
    .option("--json", "print { service, from, to, oldFolder }")
    .action(async (named, { to, json }) => {
      const { upgradePostgres } = await import("./upgrade_postgres.ts");
      const upgraded = await upgradePostgres(program, named ?? await onlyDatabase("postgres"), to);
      if (json) await printJson(upgraded);
    });
}
