import { statSync } from "node:fs";
import { join } from "node:path";
import { CellError, templateIn } from "../../lib/base/mod.ts";
import { inspectPath, usersThatCount } from "../../lib/host/file_trust/mod.ts";
import { parseEnvironment, type ServiceIdentity, sourceFolder } from "../../lib/package/mod.ts";
import { readEnvironmentFile } from "../options/env_file.ts";
import { storedSecrets } from "./dev_secrets.ts";

/** Matches the lines of `.env` that configure the developer's own commands. Services must not get these variables. */
const COMMAND_SETTING = /^[ \t]*(?:export[ \t]+)?CELL_(?:HOME|REMOTE|STAGE)[ \t]*=.*$/gm;

/** The variables of a service under `cell dev`. */
export interface DevVariables {
  readonly values: Record<string, string>;
  /** The generated secrets that have no value yet. */
  readonly ungenerated: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Returns a service's variables from `[cell.env]`, then the `.env` of the application, of its source, and of its own
 * folder. A name in `allSecrets` is taken from a shared file only if the service declares that secret. Throws for an
 * invalid file, or a missing secret that is not `generated`.
 */
export function devVariables(
  root: string,
  service: ServiceIdentity,
  allSecrets: readonly string[],
  generated: readonly string[],
): DevVariables {
  const { folder, config: { env, secrets = [] } } = service;
  const warnings = new Set<string>();
  const read = (place: string): Record<string, string> => variablesIn(place, (line) => void warnings.add(line));
  const shared = Object.entries({ ...read(root), ...read(sourceFolder(service)) }).filter(([name]) =>
    secrets.includes(name) || !allSecrets.includes(name)
  );
  const values = { ...env, ...Object.fromEntries(shared), ...read(folder) };
  for (const [name, value] of Object.entries(env ?? {})) {
    if (templateIn(value) === undefined || values[name] === value) continue;
    warnings.add(`${name} of .env hides the template in cell.toml. To use the template, remove ${name} from .env`);
  }
  const own = secrets.filter((name) => generated.includes(name));
  for (const name of own) values[name] ||= storedSecrets()[name] ?? "";
  const missing = secrets.filter((name) => !Object.hasOwn(values, name));
  if (missing.length === 0) {
    return {
      values,
      ungenerated: own.filter((name) => !values[name]),
      warnings: [...warnings],
    };
  }
  throw new CellError("NOT_FOUND", `[cell] secrets: write ${missing.join("=... and ")}=... into ${join(root, ".env")}`);
}

function variablesIn(folder: string, warn: (line: string) => void): Record<string, string> {
  const path = join(folder, ".env");
  // A Python virtual environment is often a folder named `.env`.
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) return {};
  assertTrusted(path, folder);
  return parseEnvironment([], readEnvironmentFile(path, "").replace(COMMAND_SETTING, ""), path, warn);
}

/** Throws INVALID_ARGUMENT if a user other than the owner of `root` may have written the file. */
export function assertTrusted(path: string, root: string): void {
  const objection = inspectPath(path, usersThatCount(root))?.objection;
  if (objection === undefined) return;
  const remedy = objection.remedy === undefined ? "" : `. Close it to others: ${objection.remedy}`;
  throw new CellError("INVALID_ARGUMENT", `${path} is not trusted, because ${objection.why}${remedy}`);
}
