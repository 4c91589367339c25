/**
 * A finding is something that is wrong, as a value: a code, what it concerns, and a sentence for people.
 *
 * **One table decides** (`table.ts`). `cell health`, deploys, the dashboard, notifications, metrics and the guard of an
 * upgrade look up a finding's code with `ruleOf`, and none of them decides by its sentence. To add a warning, return a
 * `KnownFinding` from its source, add a row to one of the `*_rules.ts` files, and run `make reference`.
 *
 * **Code, service and subject identify a finding.** So a subject must stay the same while the fault lasts, and figures
 * belong in the text.
 *
 * **Versions differ.** A finding travels with its severity, which a reader uses only if it lacks the row.
 *
 * Most sources import only types from here, so a worker does not load the table.
 */
export {
  adviceFor,
  ANY_NODE,
  fileFindings,
  healthOf,
  isInHealth,
  keptFindings,
  type KnownFinding,
  lineOf,
  ruleOf,
  withRule,
} from "./finding.ts";
export { CLUSTER_RULES, DASHBOARD_RULES, PLACEMENT_RULES } from "./cluster_rules.ts";
export { DEPLOY_RULES } from "./deploy_rules.ts";
export { NETWORK_RULES, NODE_RULES, STATE_RULES } from "./node_rules.ts";
export type { FindingRule, Rules } from "./rule.ts";
export { FINDING_RULES, type FindingCode } from "./table.ts";
