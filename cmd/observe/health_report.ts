import type { Finding, Health, KeptService } from "../../lib/service/agent_api/mod.ts";
import { healthOf, isInHealth, keptFindings, lineOf } from "../../lib/service/findings/mod.ts";

/** The result of `cell health`, with or without `--all`. */
export interface HealthReport extends Health {
  /** The lines for stderr. They do not change the exit code. */
  warnings: string[];
  findings: Finding[];
}

/** The report on one node. Of the kept services it has only the problems with files, which need a person's decision. */
export function nodeReport(findings: readonly Finding[], kept: readonly KeptService[]): HealthReport {
  const health = healthOf(findings);
  const ofFiles = kept.flatMap((one) => keptFindings(one).filter(({ text }) => one.fileProblems?.includes(text)));
  const warnings = [
    ...health.healthy ? health.problems : [],
    ...findings.filter((finding) => !isInHealth(finding)).map(lineOf),
    ...kept.flatMap(({ name, fileProblems = [] }) => fileProblems.map((line) => `${name}: ${line}`)),
  ];
  return { ...health, warnings, findings: [...findings, ...ofFiles] };
}
