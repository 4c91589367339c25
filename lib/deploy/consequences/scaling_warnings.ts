import { onOption } from "../../base/mod.ts";
import type { ScaledDeployRequest, ScalingReport } from "../../service/agent_api/mod.ts";
import { hasLoadRule, isScaling } from "../../service/scaling_rules/mod.ts";
import { type Context, queryAdvice, report } from "../model/mod.ts";

/** Runs a deploy, and warns if the service will scale in a way that its author may not expect. */
export async function withScalingWarnings<Answer>(
  context: Context,
  { service, scaling, replicas }: ScaledDeployRequest,
  on: string | undefined,
  deploy: () => Promise<Answer>,
): Promise<Answer> {
  const { agent } = context;
  const ask = () => queryAdvice(context, service, `how ${service} scales`, agent.scaling(service));
  const before = scaling === undefined && replicas === undefined ? null : await ask();
  const answer = await deploy();
  const after = scaling === undefined && before === null ? null : await ask();
  if (after === null) return answer;
  if (before !== null && hasLoadRule(before.rules) && !hasLoadRule(after.rules)) {
    report(context, "load-rule-dropped", service, `${service} no longer follows its load: cell.toml has no target`);
  }
  if (before?.rules.nearMs !== undefined && after.rules.nearMs === undefined) {
    report(context, "near-rule-dropped", service, `${service} no longer follows its callers: cell.toml has no near`);
  }
  if (after.mode === "auto" && hasLoadRule(after.rules) && replicas !== undefined && after.wanted > replicas) {
    report(context, "count-follows-load", service, [
      `${service} follows its load, ${boundsText(after)}: ${after.wanted} instances stay until that falls.`,
      `To fix the number: cell scale ${service} ${replicas}${onOption(on)}`,
    ]);
  }
  if (after.rules.nearMs !== undefined && (await agent.kept(service))?.keep === after.max) {
    const text = `no replica of ${service} can start near its callers: keep and max_replicas are both ${after.max}`;
    report(context, "no-room-near-callers", service, text);
  }
  report(context, "scaling-rule-idle", service, warningsOf(after));
  return answer;
}

function warningsOf({ service, mode, min, rules }: ScalingReport): string[] {
  if (mode === "manual" && isScaling(rules)) return [`every-node and exactly-one ignore the targets of ${service}`];
  if (mode !== "auto" || min > 0 || rules.metric === undefined) return [];
  return [
    `${rules.metric} is not measured while ${service} sleeps: only a call wakes it. min_replicas = 1 keeps it awake`,
  ];
}

/** Formats the replica bounds: `1 to 4 in the cluster`. */
export function boundsText({ min, max, isKept }: ScalingReport): string {
  return `${min} to ${max}${isKept ? " in the cluster" : ""}`;
}
