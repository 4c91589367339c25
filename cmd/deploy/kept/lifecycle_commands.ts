/** `cell scale`, `stop` and `restart` of a kept service: each records its change, and follows it on all nodes. */
import { nameList, OutcomeError } from "../../../lib/base/mod.ts";
import { warnOfFiles } from "../../../lib/deploy/consequences/mod.ts";
import {
  answeringNodes,
  attribute,
  followRollout,
  lateNodes,
  nodeReasonText,
  settleKept,
  upText,
} from "../../../lib/deploy/rollout/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { lateNote } from "../../deploy_output/event_lines.ts";
import { printingContext } from "../../deploy_output/print_event.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";

/** Sets the number of replicas in the whole cluster. */
export async function scaleKept(agent: AgentClient, service: string, count: number, detach?: true): Promise<void> {
  const before = await agent.kept(service);
  await agent.scale(service, count);
  await attribute(printingContext(agent), { service });
  if (before?.keep === "every-node") {
    warn([`${service} is no longer kept on every node; cell deploy FILE --keep every-node brings that back`]);
  }
  await warnOfFiles(printingContext(agent), service, before);
  if (detach) return say(`${service}: ${count} wanted in the cluster`);
  const kept = await settleKept(printingContext(agent), service);
  if (kept.wanted === 0) return say(`${service} is kept without replicas; the next call starts one`);
  const nodes = answeringNodes(kept);
  say(`${service} is kept: ${upText(kept)}${nodes.length === 0 ? "" : `, on ${nameList(nodes)}`}`);
}

/** Stops a cluster-managed service's replicas on all nodes. The service stays deployed. */
export async function stopKept(agent: AgentClient, service: string, detach?: true): Promise<void> {
  await agent.stop(service);
  await attribute(printingContext(agent), { service });
  if (detach) return say(`${service}: stopping on all nodes`);
  const kept = await followRollout(printingContext(agent), service);
  const running = kept?.holders.filter(({ up }) => up > 0) ?? [];
  if (running.length > 0) {
    const lines = running.map((nodeStatus) => `\n  ${nodeReasonText(nodeStatus)}`).join("");
    throw new OutcomeError(`${service} is recorded as stopped, but still runs on:${lines}`, EXIT.failed);
  }
  say(`${service}: stopped on all nodes${lateNote(await lateNodes(agent))}`);
}

/** Replaces all replicas by fresh ones, and starts a service that was stopped. */
export async function restartKept(agent: AgentClient, service: string, detach?: true): Promise<void> {
  await agent.restart(service);
  await attribute(printingContext(agent), { service });
  if (detach) return say(`${service}: restarting on all nodes`);
  say(`${service}: restarted, ${upText(await settleKept(printingContext(agent), service))}`);
}
