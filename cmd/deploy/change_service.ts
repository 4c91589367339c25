import { OutcomeError } from "../../lib/base/mod.ts";
import { attribute, followProgress, followRollout, nodeReasonText, settleKept } from "../../lib/deploy/rollout/mod.ts";
import type { NodeChange } from "../../lib/service/agent_api/mod.ts";
import {
  type AgentClient,
  connectToAgent,
  sayingWhere,
  type ServiceAgent,
} from "../../lib/service/agent_client/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { printingContext } from "../deploy_output/print_event.ts";

/** A command's change of a service's instances. */
interface InstanceChange {
  readonly service: string;
  readonly change: Exclude<NodeChange, "remove">;
  readonly on: string | undefined;
  readonly detach: true | undefined;
}

/**
 * Scales, stops or restarts a service on all its nodes, or on the one that `--on` names. Returns the number of
 * instances that are up there afterwards; undefined with `detach`. Throws if a node has not followed.
 */
export async function changeInstances(
  { kept, only, ...target }: ServiceAgent,
  { service, change, on, detach }: InstanceChange,
): Promise<number | undefined> {
  await using there = only && change === "restart" ? await connectToAgent({ node: only.nodeId }) : undefined;
  const agent = there ?? target.agent;
  const context = printingContext(agent);
  if (only !== undefined) await agent.changeOn(service, only.nodeId, change);
  else await sayingWhere(service, on, () => changeAll(agent, service, change));
  await attribute(context, { service });
  if (detach) return undefined;
  if (kept === null) return await followProgress(context, service);
  // A node that is away stops the service when it returns, so only a stop succeeds without it.
  const after = await (change === "stop" || only ? followRollout(context, service) : settleKept(context, service));
  const changed = after?.holders.filter(({ nodeId }) => only === undefined || nodeId === only.nodeId) ?? [];
  const behind = changed.filter(({ up, state }) => (change === "stop" ? up > 0 : only !== undefined && state !== "up"));
  if (behind.length === 0) return changed.reduce((sum, { up }) => sum + up, 0);
  const lines = behind.map((holder) => `\n  ${nodeReasonText(holder)}`).join("");
  const fact = change === "stop" ? "is recorded as stopped, but still runs on" : "has not followed on";
  throw new OutcomeError(`${service} ${fact}:${lines}`, EXIT.failed);
}

function changeAll(agent: AgentClient, service: string, change: InstanceChange["change"]): Promise<void> {
  return typeof change === "number" ? agent.scale(service, change) : agent[change](service);
}
