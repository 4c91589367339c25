import { statSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import { inspectPath, usersThatCount } from "../../lib/host/file_trust/mod.ts";
import { parseEnvironment, type ServiceIdentity } from "../../lib/project/package/mod.ts";
import { readEnvironmentFile } from "../options/env_file.ts";

/** Matches the lines of `.env` that configure the developer's own commands. Services must not get these variables. */
const COMMAND_SETTING = /^[ \t]*(?:export[ \t]+)?CELL_(?:HOME|REMOTE|STAGE)[ \t]*=.*$/gm;

/**
 * Returns a service's variables from `[cell.env]`, then the application's `.env`, then its own `.env`. A name in
 * `allSecrets` is taken from the application's file only if the service declares that secret. Throws for an invalid
 * file or a missing secret.
 */
export function devVariables(
  root: string,
  { folder, config }: ServiceIdentity,
  allSecrets: readonly string[],
): Record<string, string> {
  const { secrets = [] } = config;
  const shared = Object.entries(variablesIn(root)).filter(([name]) =>
    secrets.includes(name) || !allSecrets.includes(name)
  );
  const variables = { ...config.env, ...Object.fromEntries(shared), ...variablesIn(folder) };
  const missing = secrets.filter((name) => !Object.hasOwn(variables, name));
  if (missing.length === 0) return variables;
  throw new CellError("NOT_FOUND", `[cell] secrets: write ${missing.join("=... and ")}=... into ${join(root, ".env")}`);
}

function variablesIn(folder: string): Record<string, string> {
  const path = join(folder, ".env");
  // A Python virtual environment is often a folder named `.env`.
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) return {};
  assertTrusted(path, folder);
  return parseEnvironment([], readEnvironmentFile(path, "").replace(COMMAND_SETTING, ""), path);
}

/** Throws INVALID_ARGUMENT if a user other than the owner of `root` may have written the file. */
export function assertTrusted(path: string, root: string): void {
  const objection = inspectPath(path, usersThatCount(root))?.objection;
  if (objection === undefined) return;
  const remedy = objection.remedy === undefined ? "" : `. Close it to others: ${objection.remedy}`;
  throw new CellError("INVALID_ARGUMENT", `${path} is not trusted, because ${objection.why}${remedy}`);
}
