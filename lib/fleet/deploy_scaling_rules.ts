import { notStartedError } from "../base/mod.ts";
import type { KeepRequest, ScalingChange } from "../service/agent_api/mod.ts";
import {
  decodeRules,
  encodeRules,
  isScaling,
  rulesAfter,
  rulesAfterDeploy,
  type ScalingRules,
} from "../service/scaling_rules/mod.ts";
import type { Sizing } from "./core/mod.ts";

/** Validates scaling rules together with the maximum replica count. Throws INVALID_ARGUMENT if they cannot work. */
export type RuleCheck = (rules: ScalingRules, maxReplicas: number | undefined) => void;

/**
 * Returns `sizing` with the scaling rules of a deploy. A fixed replica count stays fixed, unless the deploy specifies a
 * count.
 */
export function withRules(sizing: Sizing, request: KeepRequest, check: RuleCheck): Sizing {
  const before = decodeRules(sizing.policy);
  const rules = rulesAfterDeploy(before.rules, request);
  check(rules, sizing.maxReplicas);
  const fixedAfter = (request.keep ?? request.replicas) === undefined && isScaling(rules)
    ? before.fixedAfter
    : undefined;
  return { ...sizing, policy: encodeRules({ rules, fixedAfter }), isFixed: fixedAfter !== undefined };
}

/**
 * Throws FAILED_PRECONDITION if the settings use `near`, which starts replicas close to callers, for a service that
 * cannot have more replicas. `before` are its current settings, and `files` is its `dataText`, if it has data.
 */
export function assertMayFollowCallers(
  service: string,
  { keep, hasCopies, isOnePerNode, policy }: Sizing,
  before: Sizing | undefined,
  files: string | undefined,
): void {
  if (decodeRules(policy).rules.nearMs === undefined) return;
  // Refuse a service that has files only if this change adds the `near` setting. If it already had `near`, the files
  // just keep extra replicas from starting.
  const isNew = before === undefined || decodeRules(before.policy).rules.nearMs === undefined;
  const why = hasCopies || isOnePerNode
    ? "it has data, which a further replica would lack"
    : typeof keep !== "number"
    ? `it is ${keep}, which fixes its replicas`
    : isNew && files !== undefined
    ? `a further replica would lack its data: ${files}`
    : undefined;
  if (why === undefined) return;
  const message = `placing ${service} near its callers: ${why}. Remove near from [cell.cluster] in cell.toml`;
  throw notStartedError("FAILED_PRECONDITION", message);
}

/** Returns the settings with the replica count fixed at `keep`. An autoscaled service remembers its previous count. */
export function withFixedNumber(before: Sizing, keep: number): Sizing {
  const { rules, fixedAfter = typeof before.keep === "number" ? before.keep : 1 } = decodeRules(before.policy);
  const policy = encodeRules({ rules, fixedAfter });
  return { ...before, keep, policy, isFixed: policy.length > 0 };
}

/** Returns the settings with autoscaling turned back on, and with the given rules and bounds. */
export function withFreeNumber(before: Sizing, { rules: given, ...bounds }: ScalingChange, check: RuleCheck): Sizing {
  const { rules: old, fixedAfter } = decodeRules(before.policy);
  const rules = rulesAfter(old, given);
  const sizing = { ...before, ...bounds, keep: fixedAfter ?? before.keep, isFixed: false };
  check(rules, sizing.maxReplicas);
  return { ...sizing, policy: encodeRules({ rules }) };
}
