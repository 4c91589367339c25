import { type FindingCode, ruleOf } from "../../service/findings/mod.ts";
import type { ClusterFinding } from "./overview_types.ts";

/** Returns a finding that the dashboard makes itself. It has its row's severity, unless `fields` names another. */
export function judged(code: FindingCode, headline: string, fields: Partial<ClusterFinding>): ClusterFinding {
  return { code, severity: ruleOf({ code }).severity, headline, text: "", nodes: [], instances: [], ...fields };
}
