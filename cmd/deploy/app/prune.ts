import { CellError, nameList } from "../../../lib/base/mod.ts";
import type { ServiceLinks } from "../../../lib/project/app/mod.ts";
import { BACKUP_KEY_SECRET } from "../../../lib/project/package/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { removalWarnings } from "../../events/release_warnings.ts";
import { warn } from "../../terminal/warn.ts";

/**
 * Guards `--prune` against two unrelated applications with the same name. Throws FAILED_PRECONDITION if the local
 * `services` share no service name and no HTTP host with the `deployed` ones.
 */
export function assertSameApp(app: string, services: readonly ServiceLinks[], deployed: readonly string[]): void {
  const related = services.flatMap(({ name, hostOwners = [] }) => [name, ...hostOwners]);
  if (deployed.length === 0 || related.some((name) => deployed.includes(name))) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `--prune would remove every service that ${app} has so far: ${nameList(deployed)}. Nothing was changed. ` +
      "If this is another project, give it another [app] name. --force removes them anyway",
  );
}

/**
 * Warns of what is lost by removing a service. Throws FAILED_PRECONDITION if the service has `callers` or a backup key.
 */
export async function assertPrunable(agent: AgentClient, service: string, callers: readonly string[]): Promise<void> {
  const refusal = (why: string, advice: string) =>
    new CellError("FAILED_PRECONDITION", `--prune: ${service} ${why}. Nothing was changed. ${advice}`);
  if (callers.length > 0) throw refusal(`is still called by ${nameList(callers)}`, "--force removes it anyway");
  const secrets = (await agent.secrets(service)).map(({ name }) => name);
  if (secrets.includes(BACKUP_KEY_SECRET)) {
    throw refusal("has the key of a backup", `If you have a copy of that key: cell rm ${service}`);
  }
  if (secrets.length > 0) warn([`--prune deletes the secrets of ${service}: ${secrets.join(", ")}`]);
  warn(await removalWarnings(agent, service));
}
