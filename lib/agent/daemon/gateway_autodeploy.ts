import type { AgentApi } from "../../service/agent_api/mod.ts";
import { toCellError } from "../../base/mod.ts";
import type { GatewaySettings } from "../../host/home/mod.ts";
import { packRole } from "../../project/package/mod.ts";
import { roleSchema } from "../../service/role/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import type { AgentOptions } from "./agent_options.ts";

const GATEWAY = "gateway";
/** Marks a gateway that `node.toml` asked for. Its value is a hash of the table, so other settings make a new release. */
const TABLE_VARIABLE = "GATEWAY_TABLE";

/**
 * Deploys the role `gateway` if `node.toml` has `[gateway]`, and removes it when the table is gone or opens nothing. A gateway that was
 * deployed by a command is left alone. Failures go to the log.
 */
export async function autodeployGateway(
  table: GatewaySettings | undefined,
  services: DeployedServices,
  agent: Pick<AgentApi, "deploy" | "remove">,
  { roles, log }: Pick<AgentOptions, "roles" | "log">,
): Promise<void> {
  const entry = roles?.find(({ name }) => name === GATEWAY);
  const deployed = services.get(GATEWAY);
  const current = deployed?.releases.at(-1)?.env[TABLE_VARIABLE];
  const isOff = table === undefined || !(table.http || table.consul || table.dns || table.isPublic);
  const wanted = isOff ? undefined : Bun.hash(JSON.stringify(table)).toString(16);
  if (entry === undefined || current === wanted || (deployed !== undefined && current === undefined)) return;
  try {
    if (wanted === undefined) return await agent.remove(GATEWAY);
    const { sha256 } = packRole({ role: GATEWAY, schema: await roleSchema(entry, GATEWAY), swap: entry.swap });
    await agent.deploy({ service: GATEWAY, package: sha256, mode: "deploy", env: { [TABLE_VARIABLE]: wanted } });
  } catch (error) {
    log(`error: following [gateway] of node.toml: ${toCellError(error).message}`);
  }
}
