/**
 * Gives codes to the sentences of agents and roles up to cfcee229, which have no method `findings`. The patterns describe
 * released binaries, so they stay as they are when today's sentences change.
 */
import type { Finding, Health, KeptService } from "../agent_api/mod.ts";
import { ANY_NODE, healthOf } from "./finding.ts";
import type { FindingCode } from "./table.ts";

/** The first pattern that matches gives the code. Its named groups are fields of the finding. */
type Patterns = readonly (readonly [FindingCode, RegExp])[];

/** The code of a sentence that no pattern matches. It has no row, and so carries its consequences. */
const UNKNOWN = "unknown";

const WHOLE_LINES: Patterns = [
  ...(["starting", "degraded", "down"] as const).map((state) =>
    [`service-${state}`, new RegExp(`^(?<service>[^\\s:@]+) is ${state}\\b`)] as const
  ),
  ...(["degraded", "down", "crash-looping"] as const).map((state) =>
    [
      `instance-${state}`,
      new RegExp(`^(?<subject>(?<service>\\S+)@\\d+) is ${state}(?:: (?<reason>.*))?`, "s"),
    ] as const
  ),
  ["health-check-failing", /^(?<subject>(?<service>\S+)@\d+) fails its health check/],
  ["sandbox-missing", /^(?<service>\S+) is installed from elsewhere/],
  ["network-off", /^(?:the network is off|this node was removed)/],
  ["disk-full", /^the disk of (?<subject>.*?) is full/],
  ["disk-read-only", /^the disk of .* is read-only/],
  ["events-unreadable", /^the stored events cannot be read/],
  ["key-copied", /^node (?<subject>\S+) was at .*: its key was copied/],
  ["authority-demoted", /^the authority that admitted/],
  ["clock-skewed", /^the clock of this node/],
  ["node-renamed", /^node\.toml calls this node/],
];

const ROLE_WARNINGS: Patterns = [
  ["listener-closed", /^(?<subject>\w+) is off: /],
  ["proxy-without-tokens", /^a proxy forwards /],
  ["store-no-majority", /^no majority/],
  ["store-replaced", /^this node has a store of its own/],
];

/** The texts that follow "SERVICE: ". */
const SERVICE_TEXTS: Patterns = [
  ...ROLE_WARNINGS,
  ["port-lost", /^(?<subject>port [^,]*), which the instance before had/],
  ["host-taken", /^it gets no requests for (?<subject>.*), which belongs to/],
  ["program-exposed", /^it listens at /],
  ["certificate-missing", /^(?<subject>\S+) has no certificate/],
  ["certificate-not-renewed", /^the certificate of (?<subject>\S+) is valid until/],
  ["certificate-expiring", /^(?<subject>\S+): your own certificate/],
  ["certificates-not-shared", /^the public node (?<subject>\S+) shares no/],
  ["certificates-not-stored", /^certificates would be lost/],
  ["writes-failing", /^writes fail,/],
  ["copies-missing", /^its data has \d+ of/],
  ["single-copy-writes", /^with min_copies = 1/],
  ["data-without-store", /^it runs without the store/],
  ["files-set-aside", /^files that differed from the owner's are in (?<subject>.*?)(?:\. Delete|$)/],
  ["files-unprotected", /^\S+ files? (?:is|are) not protected/],
  ["backup-failing", /^its backup in /],
  ["dead-letters", /^(?<subject>\S+) has dead letters/],
  ["schedule-failed", /^the run of (?<subject>\S+) for \S+ has failed/],
  ["schedule-overdue", /^the run of (?<subject>\S+) for \S+ is overdue/],
  ["schedule-run-lost", /^the run of (?<subject>\S+) for \S+ has no result/],
];

const KEPT_PROBLEMS: Patterns = [
  ["rolling-out", /^release \d+ rolls out$/],
  ["canary-running", /^release \d+ is a canary/],
  ["no-release", /^no release runs/],
  ["no-node-fits", /^no node fits/],
  ["files-awaited", /^it waits /],
  ["files-forked", /^two sets of its files .* not those on (?<subject>\S+)\. /],
  ["data-moving", /^its data is being copied/],
  ["secrets-not-merged", /^its release lacks the last change/],
  ["replica-missing", /^(?<subject>\S+) is missing/],
  ["replica-skipped", /^(?<subject>\S+) is skipped/],
  ["replica-failed", /^(?<subject>\S+) fails on release/],
  ["replica-starting", /^(?<subject>\S+) is (?:waiting|starting)/],
];

const LACKING_COPY = /\S+(?= is (?:unreachable|catching up))/g;
/** Matches the names of the nodes that a sentence gives as its cause. */
const CAUSES: { readonly [code in FindingCode]?: RegExp } = {
  "writes-failing": LACKING_COPY,
  "copies-missing": LACKING_COPY,
  "schedule-run-lost": /\S+(?= went silent)/g,
  "no-node-fits": /\S+(?= is off)/g,
  "files-awaited": /[^\s,]+(?=, which is away|(?<!which) is away)/g,
  "replica-missing": /^\S+/g,
};

/** The finding for a line of an older agent's `health`, or for the warning about its network. */
export function findingOfOlderLine(line: string): Finding {
  const [, service, text] = /^([a-z0-9-]+): (.*)/s.exec(line) ?? [];
  if (service === undefined) return match(WHOLE_LINES, line) ?? { ...unknown(line), severity: "problem" };
  return { ...match(SERVICE_TEXTS, text!) ?? unknown(text!), service };
}

/** The findings of an older agent. Its verdict holds even if the sentence behind it is unknown. */
export function findingsOfOlderAgent({ healthy, problems }: Health, networkWarning: string | null): Finding[] {
  const findings = problems.map(findingOfOlderLine);
  const isUnexplained = !healthy && healthOf(findings).healthy;
  return [
    ...findings.map((finding) => isUnexplained && finding.code === UNKNOWN ? { ...finding, fails: "node" } : finding),
    ...networkWarning === null ? [] : [findingOfOlderLine(networkWarning)],
  ];
}

/** The findings among the warnings in an older role's status. The other warnings need no repair. */
export function findingsOfOlderRole(warnings: readonly string[]): Finding[] {
  return warnings.flatMap((warning) => match(ROLE_WARNINGS, warning) ?? []);
}

/** The findings for the `problems` of a kept service, as an older agent lists it. */
export function findingsOfOlderKept({ problems }: Pick<KeptService, "problems">): Finding[] {
  return problems.map((text) => match(KEPT_PROBLEMS, text) ?? { ...unknown(text), fails: "cluster" });
}

/** The part of a sentence by which cfcee229 remembers that it has posted a notification. */
export function olderTopicOf(text: string): string {
  return text.split(/[.,:;]\s/)[0]!.slice(0, 160).replace(/\d+/g, "");
}

function unknown(text: string): Finding {
  return { code: UNKNOWN, subject: olderTopicOf(text), text };
}

function match(patterns: Patterns, text: string): Finding | undefined {
  const [code, pattern] = patterns.find(([, pattern]) => pattern.test(text)) ?? [];
  if (code === undefined) return undefined;
  const causedBy = text.includes(": no other node can take one")
    ? [ANY_NODE]
    : CAUSES[code] && text.match(CAUSES[code]);
  const [, count, wanted] = /^its data has (\d+) of (\d+)/.exec(text) ?? [];
  return {
    code,
    ...pattern!.exec(text)!.groups,
    ...causedBy && { causedBy: [...causedBy] },
    ...wanted !== undefined && { missing: Number(wanted) - Number(count) },
    text,
  };
}
