import { CellError, onNode, onOption, toCellError } from "../../base/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";

/**
 * Prepares a role for the removal of all but `remaining` of a node's instances. Throws if the role still needs them,
 * before any instance has stopped. `agent` is that node's agent, and `on` is the node's name as the user typed it.
 */
export async function decommissionRole(
  { roles }: { readonly roles: readonly RoleEntry[] },
  agent: AgentClient,
  service: string,
  on: string | undefined,
  remaining = 0,
): Promise<void> {
  const role = roles.find(({ name }) => name === service);
  if (role?.dismiss === undefined) return;
  const [{ services }, { nodeId }] = await Promise.all([agent.status(), agent.cluster()]);
  const deployed = services.find(({ name }) => name === service);
  if (deployed === undefined || deployed.up <= remaining) return;
  // A user's own service may have the same name as the role.
  const { species } = await role.schema();
  if (!deployed.releases.some((release) => release.species === species)) return;
  try {
    await role.dismiss(nodeId, remaining);
  } catch (error) {
    const { code, message, data, retryable } = toCellError(error);
    const advice = `${service} still runs${onNode(on)}. To end it anyway, first: ` +
      `cell stop ${service}${onOption(on)}`;
    throw new CellError(code, `${message}\n${advice}`, { data, retryable, cause: error });
  }
}
