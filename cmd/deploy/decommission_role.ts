import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { CellError, toCellError } from "../../lib/base/mod.ts";
import type { Program } from "../command/command.ts";
import { onNode, onOption } from "../options/on_node_option.ts";

/**
 * Prepares a role for the removal of all but `remaining` of a node's instances. Throws if the role still needs them,
 * before any instance has stopped. `agent` is that node's agent, and `on` is the node's name as the user typed it.
 */
export async function decommissionRole(
  { roles }: Pick<Program, "roles">,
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
