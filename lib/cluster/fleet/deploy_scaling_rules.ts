import type { KeepRequest, ScalingChange } from "../../service/agent_api/mod.ts";
import {
  decodeRules,
  encodeRules,
  isScaling,
  rulesAfter,
  rulesAfterDeploy,
  type ScalingRules,
} from "../../service/scaling_rules/mod.ts";
import type { Sizing } from "./core/mod.ts";

/** Throws INVALID_ARGUMENT for rules that cannot hold under a maximum. */
export type RuleCheck = (rules: ScalingRules, maxReplicas: number | undefined) => void;

/** The size with the scaling rules of a deploy. A fixed number stays fixed, unless the deploy names a number. */
export function withRules(sizing: Sizing, request: KeepRequest, check: RuleCheck): Sizing {
  const before = decodeRules(sizing.policy);
  const rules = rulesAfterDeploy(before.rules, request);
  check(rules, sizing.maxReplicas);
  const fixedAfter = (request.keep ?? request.replicas) === undefined && isScaling(rules)
    ? before.fixedAfter
    : undefined;
  return { ...sizing, policy: encodeRules({ rules, fixedAfter }), isFixed: fixedAfter !== undefined };
}

/** The size with a fixed number. A scaled service remembers the number before it. */
export function withFixedNumber(before: Sizing, keep: number): Sizing {
  const { rules, fixedAfter = typeof before.keep === "number" ? before.keep : 1 } = decodeRules(before.policy);
  const policy = encodeRules({ rules, fixedAfter });
  return { ...before, keep, policy, isFixed: policy.length > 0 };
}

/** The size of a service that follows its load again. */
export function withFreeNumber(before: Sizing, { rules: given, ...bounds }: ScalingChange, check: RuleCheck): Sizing {
  const { rules: old, fixedAfter } = decodeRules(before.policy);
  const rules = rulesAfter(old, given);
  const sizing = { ...before, ...bounds, keep: fixedAfter ?? before.keep, isFixed: false };
  check(rules, sizing.maxReplicas);
  return { ...sizing, policy: encodeRules({ rules }) };
}
