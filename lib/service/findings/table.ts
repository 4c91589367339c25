import { CLUSTER_RULES, DASHBOARD_RULES, PLACEMENT_RULES } from "./cluster_rules.ts";
import { DEPLOY_RULES } from "./deploy_rules.ts";
import { NETWORK_RULES, NODE_RULES, STATE_RULES } from "./node_rules.ts";

/** The rule of each code. `make reference` writes `docs/reference/findings.md` from its parts. */
export const FINDING_RULES = {
  ...STATE_RULES,
  ...NODE_RULES,
  ...NETWORK_RULES,
  ...PLACEMENT_RULES,
  ...CLUSTER_RULES,
  ...DASHBOARD_RULES,
  ...DEPLOY_RULES,
};

/** The codes that this version knows. */
export type FindingCode = keyof typeof FINDING_RULES;
