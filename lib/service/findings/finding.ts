import { shellText } from "../../base/mod.ts";
import type { Finding, Health, KeptService } from "../agent_api/mod.ts";
import { NETWORK_RULES } from "./node_rules.ts";
import type { FindingRule } from "./rule.ts";
import { FINDING_RULES, type FindingCode } from "./table.ts";

/** A finding as its source creates it. It compiles only if its code has a row. */
export interface KnownFinding extends Finding {
  code: FindingCode;
}

/** The entry of `causedBy` for a finding that the outage of any node would explain. */
export const ANY_NODE = "*";

const SEVERITIES: readonly FindingRule["severity"][] = ["problem", "warning", "past", "note"];

/**
 * Returns the consequences of a finding. An unknown code has those that its sender gave it, or else is a warning. It
 * never blocks an upgrade, because the node may have had the fault before a newer version could find it.
 */
export function ruleOf(
  { code, severity, fails }: Pick<Finding, "code" | "severity" | "fails">,
): Omit<FindingRule, "meaning" | "advice"> {
  if (Object.hasOwn(FINDING_RULES, code)) return FINDING_RULES[code as FindingCode];
  return {
    severity: SEVERITIES.find((known) => known === severity) ?? "warning",
    ...(fails === "node" || fails === "cluster") && { fails },
  };
}

/**
 * Returns the table's advice for a finding, with its service, node and host in the commands, which stand in backticks.
 * Undefined for a code of a newer version.
 */
export function adviceFor({ code, service, node, subject }: Finding): string | undefined {
  if (!Object.hasOwn(FINDING_RULES, code)) return undefined;
  const names = { SERVICE: service, NODE: node, HOST: subject };
  return FINDING_RULES[code as FindingCode].advice
    .replace(/(?<= )(?:SERVICE|NODE|HOST)\b/g, (word) => shellText(names[word as keyof typeof names] ?? word));
}

/** Adds the consequences to a finding, for readers without its row: other versions, and scripts. */
export function withRule(finding: Finding): Finding {
  const { severity, fails } = ruleOf(finding);
  return { ...finding, severity, ...fails && { fails } };
}

/** The findings that the scheduler has about a service, each with the service's name. */
export function keptFindings({ name, findings = [] }: Pick<KeptService, "name" | "findings">): Finding[] {
  return findings.map((finding) => ({ ...finding, service: name }));
}

/** The findings about a service's files, which need a person's decision: they have forked, or their node is away. */
export function fileFindings(kept: KeptService): KnownFinding[] {
  return (kept.fileProblems ?? []).map((text) => {
    const found = kept.findings?.find((one) => one.text === text);
    return { ...found, code: found?.code === "files-forked" ? found.code : "files-awaited", service: kept.name, text };
  });
}

/** The line of `cell health` for a finding. */
export function lineOf(finding: Finding): string {
  const { service, text } = finding;
  return service === undefined || ruleOf(finding).namesService ? text : `${service}: ${text}`;
}

/** Whether `Health.problems` lists a node's finding. Its readers get the others from the node's status. */
export function isInHealth(finding: Finding): boolean {
  return !Object.hasOwn(NETWORK_RULES, finding.code);
}

/** The health of a node with these findings. */
export function healthOf(findings: readonly Finding[]): Health {
  return {
    healthy: findings.every((finding) => ruleOf(finding).fails !== "node"),
    problems: findings.filter(isInHealth).map(lineOf),
  };
}
