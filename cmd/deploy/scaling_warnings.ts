import type { ScaledDeployRequest, ScalingReport } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { hasLoadRule, isScaling } from "../../lib/service/scaling_rules/mod.ts";
import { onOption } from "../options/on_node_option.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { boundsText } from "./scaling_explanation.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** Runs a deploy, and warns if the service will scale in a way that its author may not expect. */
export async function withScalingWarnings<Answer>(
  agent: AgentClient,
  { service, scaling, replicas }: ScaledDeployRequest,
  on: string | undefined,
  deploy: () => Promise<Answer>,
): Promise<Answer> {
  const report = () => askForAdvice(`how ${service} scales`, agent.scaling(service));
  const before = scaling === undefined && replicas === undefined ? null : await report();
  const answer = await deploy();
  const after = scaling === undefined && before === null ? null : await report();
  if (after === null) return answer;
  if (before !== null && hasLoadRule(before.rules) && !hasLoadRule(after.rules)) {
    say(`${service} no longer follows its load: cell.toml has no target`);
  }
  if (before?.rules.nearMs !== undefined && after.rules.nearMs === undefined) {
    say(`${service} no longer follows its callers: cell.toml has no near`);
  }
  if (after.mode === "auto" && hasLoadRule(after.rules) && replicas !== undefined && after.wanted > replicas) {
    say(`${service} follows its load, ${boundsText(after)}: ${after.wanted} instances stay until that falls.`);
    say(`To fix the number: cell scale ${service} ${replicas}${onOption(on)}`);
  }
  if (after.rules.nearMs !== undefined && (await agent.kept(service))?.keep === after.max) {
    warn([`no replica of ${service} can start near its callers: keep and max_replicas are both ${after.max}`]);
  }
  warn(warningsOf(after));
  return answer;
}

function warningsOf({ service, mode, min, rules }: ScalingReport): string[] {
  if (mode === "manual" && isScaling(rules)) return [`every-node and exactly-one ignore the targets of ${service}`];
  if (mode !== "auto" || min > 0 || rules.metric === undefined) return [];
  return [
    `${rules.metric} is not measured while ${service} sleeps: only a call wakes it. min_replicas = 1 keeps it awake`,
  ];
}
