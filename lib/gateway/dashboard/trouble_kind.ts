import type { Finding } from "../../service/agent_api/mod.ts";
import { type FindingCode, ruleOf } from "../../service/findings/mod.ts";
import type { Trouble } from "./overview_types.ts";

/** The code and level of the trouble for a finding, or for a code that the dashboard has found itself. */
export function kindOf(found: Finding | FindingCode): Pick<Trouble, "code" | "level"> {
  const finding = typeof found === "string" ? { code: found } : found;
  return { code: finding.code, level: ruleOf(finding).severity === "problem" ? "bad" : "warn" };
}
