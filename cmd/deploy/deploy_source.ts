import { existsSync } from "node:fs";
import { orElse, UsageError } from "../../lib/base/mod.ts";
import type { DeploySource } from "../../lib/deploy/model/mod.ts";
import { isServiceName, NUCLEUS } from "../../lib/host/home/mod.ts";
import { serviceSource } from "../../lib/package/mod.ts";
import type { RoleEntry } from "../../lib/service/role/mod.ts";

/** Parts of cell that look like roles and cannot be deployed, each with the command to type instead. */
const BUILT_IN: ReadonlyMap<string, string> = new Map([
  [NUCLEUS, "is the agent, which keeps the others running: cell up starts it"],
  ["worker", "is an agent without other roles: cell worker runs it"],
  ["registry", "needs no deploy: every agent shares its packages. See cell registry --help"],
  ["codegen", "needs no deploy: cell generate writes clients, and cell expand models"],
]);

/**
 * Resolves the operand of `cell deploy`. It tries, in order: an existing path, the file NAME.ts, the current folder's
 * service, and a role. Anything else is treated as a path, so that the error names the missing file.
 */
export function deploySource(text: string, roles: readonly RoleEntry[]): DeploySource {
  if (existsSync(text) || !isServiceName(text)) return text;
  if (existsSync(`${text}.ts`)) return `${text}.ts`;
  if (orElse(() => serviceSource(".", undefined).name, undefined) === text) return ".";
  const role = roles.find(({ name }) => name === text);
  if (role !== undefined) return role;
  const instead = BUILT_IN.get(text);
  if (instead !== undefined) throw new UsageError(`${text} ${instead}`);
  return text;
}
