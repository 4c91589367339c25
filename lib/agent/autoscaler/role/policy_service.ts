import type { ScalingApi } from "../../../service/agent_api/mod.ts";
import { AgentBackedRole } from "../../../service/agent_client/mod.ts";
import { ruleFlaw, RULES, type ScalingRules } from "../../../service/scaling_rules/mod.ts";
import { CellError, MIB, optionError, SECOND, toCellError } from "../../../base/mod.ts";
import { assertOwnSandbox } from "../../../service/mod.ts";
import type * as Api from "./role_api.ts";

/**
 * The numeric fields of a scaling policy. Each row has the field's name, the scaling rule that it sets, the factor that
 * converts the field's unit to the rule's, and a description of the valid values.
 */
const FIELDS = [
  ["target_cpu", "cpuTarget", 0.01, "percent of one core above 0, such as 70.0"],
  ["target_memory_mb", "memoryTargetBytes", MIB, "MiB above the use of an idle instance, such as 512"],
  ["target_latency_ms", "p99TargetMs", 1, "milliseconds above 0, such as 100"],
  ["target_in_flight", "inFlightTarget", 1, "a number of calls above 0, such as 50"],
  ["target_rps", "rpsTarget", 1, "calls a second above 0, such as 200"],
  ["target_metric", "metricTarget", 1, "a number above 0 together with metric, such as 100"],
  ["cooldown_secs", "cooldownMs", SECOND, "seconds from 0 to 86400, such as 60"],
] as const;

/** The role `autoscaler`: the agent's scaling policies as a service. */
export function autoscalerRole(): AgentBackedRole {
  return new AgentBackedRole((agent) => new PolicyService(agent));
}

/** The methods of the role `autoscaler`. */
export class PolicyService implements Pick<typeof Api, keyof typeof Api> {
  /** `agent` gives this node's agent. */
  constructor(private readonly agent: () => Promise<Pick<ScalingApi, "scaling" | "scaleByLoad">>) {}

  async registerPolicy(policy: Api.ScalingPolicy): Promise<Api.ScalingPolicy> {
    const { cell_name, min_instances: minReplicas, max_instances: maxReplicas, metric } = policy;
    // The agent grants this role the owner's rights, so the role must not pass them on to a sandboxed worker.
    assertOwnSandbox(`setting how ${cell_name} scales`, cell_name);
    if (minReplicas !== undefined && maxReplicas !== undefined && minReplicas > maxReplicas) {
      throw optionError("min_instances", `at most max_instances, which is ${maxReplicas}`, minReplicas);
    }
    const rules: ScalingRules = metric === undefined ? {} : { metric };
    for (const [field, rule, unit] of FIELDS) {
      if (policy[field] !== undefined) rules[rule] = rounded(policy[field] * unit);
    }
    const flaw = ruleFlaw(rules);
    if (flaw !== undefined) {
      const [field = "metric", , , expected = "a method's name together with target_metric"] = FIELDS.find(([, rule]) =>
        rule === flaw.name
      ) ?? [];
      throw optionError(field, expected, policy[field]);
    }
    const bounds = { ...minReplicas !== undefined && { minReplicas }, ...maxReplicas !== undefined && { maxReplicas } };
    await (await this.agent()).scaleByLoad(cell_name, { ...bounds, rules }).catch((error) => {
      throw withFieldNames(toCellError(error));
    });
    return await this.policy(cell_name);
  }

  async policy(cell_name: string): Promise<Api.ScalingPolicy> {
    const { baseMin, max, cooldownMs, rules } = await (await this.agent()).scaling(cell_name);
    const policy: Api.ScalingPolicy = { cell_name, min_instances: baseMin, max_instances: max };
    const all = { ...rules, cooldownMs };
    for (const [field, rule, unit] of FIELDS) if (all[rule] !== undefined) policy[field] = rounded(all[rule] / unit);
    return rules.metric === undefined ? policy : { ...policy, metric: rules.metric };
  }

  async status(cell_name: string): Promise<Api.Status> {
    const { mode, wanted, gauges, shares, notes, decisions } = await (await this.agent()).scaling(cell_name);
    const measured = gauges.map(({ text }) => text);
    const byNode = Object.fromEntries(shares.map(({ node, share }) => [node, share]));
    return { cell_name, mode, wanted, measured, shares: byNode, notes, decisions };
  }
}

/** Replaces the cell.toml keys in an agent's error message with the field names that the role's callers use. */
function withFieldNames(error: CellError): CellError {
  const message = error.message
    .replace(
      /^cell\.toml: \[cell\.biology\] (\w+)/,
      (_, key: string) => FIELDS.find(([, rule]) => RULES[rule].key === key)?.[0] ?? key,
    )
    .replace(/Write one below .*/, "Give one, such as target_cpu=70.")
    .replace(/\n.*cell\.toml.*/, "");
  return new CellError(error.code, message, { data: error.data, cause: error });
}

/** Removes floating-point noise: 70 times 0.01 is 0.7000000000000001. */
function rounded(value: number): number {
  return Number(value.toPrecision(12));
}
