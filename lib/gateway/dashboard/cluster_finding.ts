import { type FindingCode, ruleOf } from "../../service/findings/mod.ts";
import type { ClusterFinding } from "./overview_types.ts";

/** Returns a finding that the dashboard makes itself. It has its row's severity, unless `fields` names another. */
export function judged(code: FindingCode, headline: string, fields: Partial<ClusterFinding>): ClusterFinding {
  return { code, severity: ruleOf({ code }).severity, headline, text: "", nodes: [], instances: [], ...fields };
}

/** The fields of a finding that say which instances it is about. */
export function placeOf(instances: readonly { node: string; instance: string }[]): Partial<ClusterFinding> {
  return {
    nodes: [...new Set(instances.map(({ node }) => node))],
    instances: instances.map(({ node, instance }) => `${node} ${instance}`),
  };
}
