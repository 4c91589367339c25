import type { Finding, Health, KeptService } from "../../lib/service/agent_api/mod.ts";
import { fileFindings, healthOf, isInHealth, lineOf } from "../../lib/service/findings/mod.ts";

/** The result of `cell health`, with or without `--all`. */
export interface HealthReport extends Health {
  /** The lines for stderr. They do not change the exit code. */
  warnings: string[];
  findings: Finding[];
}

/** The report on one node. Of the scheduler's findings it has only those about files. */
export function nodeReport(findings: readonly Finding[], kept: readonly KeptService[]): HealthReport {
  const health = healthOf(findings);
  const ofFiles = kept.flatMap(fileFindings);
  const warnings = [
    ...health.healthy ? health.problems : [],
    ...findings.filter((finding) => !isInHealth(finding)).map(lineOf),
    ...ofFiles.map(lineOf),
  ];
  return { ...health, warnings, findings: [...findings, ...ofFiles] };
}
