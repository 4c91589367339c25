import { statSync } from "node:fs";
import type { AgentApi } from "../../service/agent_api/mod.ts";
import { orElse, toCellError } from "../../base/mod.ts";
import { formatInstanceId, type GatewaySettings, nodeFile, socketFile } from "../../host/home/mod.ts";
import { packRole } from "../../package/mod.ts";
import { roleSchema } from "../../service/role/mod.ts";
import { restartWhenUp } from "../services/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";
import { TABLE_VARIABLE, wantedListeners } from "../../gateway/settings/mod.ts";
import type { AgentOptions } from "./agent_options.ts";

const GATEWAY = "gateway";

/**
 * Deploys the role `gateway` if `node.toml` has `[gateway]`, and removes it when the table is gone or opens nothing. A gateway that was
 * deployed by a command keeps its options, and is restarted to read a changed file. Failures go to the log.
 */
export async function autodeployGateway(
  table: GatewaySettings | undefined,
  supervisor: Supervisor,
  agent: Pick<AgentApi, "deploy" | "remove">,
  { roles, log }: Pick<AgentOptions, "roles" | "log">,
): Promise<void> {
  const entry = roles?.find(({ name }) => name === GATEWAY);
  const deployed = supervisor.deployed.get(GATEWAY);
  const current = deployed?.releases.at(-1)?.env[TABLE_VARIABLE];
  const isOff = table === undefined || wantedListeners(table).size === 0;
  const wanted = isOff ? undefined : Bun.hash(JSON.stringify(table)).toString(16);
  if (entry === undefined || current === wanted) return;
  try {
    if (deployed !== undefined && current === undefined) {
      return isOlderThanFile(supervisor) ? await restartWhenUp(GATEWAY, supervisor) : undefined;
    }
    if (wanted === undefined) return await agent.remove(GATEWAY);
    const { sha256 } = packRole({ role: GATEWAY, schema: await roleSchema(entry, GATEWAY), swap: entry.swap });
    await agent.deploy({ service: GATEWAY, package: sha256, mode: "deploy", env: { [TABLE_VARIABLE]: wanted } });
  } catch (error) {
    log(`error: following [gateway] of node.toml: ${toCellError(error).message}`);
  }
}

/** Whether the gateway began before the last change of `node.toml`. One that is just starting has no socket yet. */
function isOlderThanFile({ core }: Supervisor): boolean {
  const sockets = core.instancesOf(GATEWAY).map(({ id }) => socketFile(formatInstanceId(id)));
  return sockets.length > 0 &&
    orElse(() => sockets.every((path) => statSync(path).mtimeMs < statSync(nodeFile()).mtimeMs), false);
}
