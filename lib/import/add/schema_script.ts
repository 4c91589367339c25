import { dirname, join, relative } from "node:path";
import { beforeReleaseOf } from "../../package/mod.ts";
import { readSources } from "../languages/mod.ts";
import { MIGRATES } from "../migrations/mod.ts";
import { ProjectFolder, type Todo } from "../proposal/mod.ts";
import type { Database } from "../../package/databases/mod.ts";
import { ProgramSigns } from "./program_signs.ts";
import type { TargetApp } from "./target_app.ts";

const CREATES_TABLE = /\bCREATE\s+TABLE\b/i;
const CHOOSES_DATABASE = /^\s*(?:CREATE\s+DATABASE|USE|\\c(?:onnect)?)\s/im;

/**
 * Asks to load a script with the tables that nothing else creates. The new server of `serverFile` runs it, because a
 * program without tables may fail its health check, and the deploy would then remove the server again.
 */
export function schemaScriptTodos(app: TargetApp, { scheme }: Database, serverFile: string): Todo[] {
  const { source } = app.clients[0]!;
  if (scheme === "redis" || app.clients.some(({ config }) => beforeReleaseOf(config) !== undefined)) return [];
  const program = new ProgramSigns(source);
  const script = readSources(new ProjectFolder(source), /^[\w./-]+\.sql$/)
    .find(({ path, text }) => CREATES_TABLE.test(text) && !MIGRATES.test(path) && !path.startsWith("src/main/"));
  if (script === undefined || program.find(CREATES_TABLE) || program.find(/\.sql["'`]/)) return [];
  const change = CHOOSES_DATABASE.test(script.text) ? "remove its lines that create or choose a database, and " : "";
  return [{
    at: script.path,
    text: `The new database has no tables. To have it run this script at its first start, ${change}add below [cell] ` +
      `in ${serverFile}:`,
    lines: [
      `source = ${JSON.stringify(relative(join(app.folder, dirname(serverFile)), source))}`,
      `mounts = { "/docker-entrypoint-initdb.d/tables.sql" = "${script.path}" }`,
    ],
    isEssential: true,
  }];
}
