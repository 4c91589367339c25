import { FINDING_RULES, type FindingRule } from "../../lib/service/findings/mod.ts";

const INTRODUCTION = `# Findings

<!-- \`make reference\` writes this page from the table of findings. Change that table. -->

A finding is something that Cell has found wrong. Its code stays the same in later releases, and its sentence may change.
\`cell health --json\` and \`cell health --all --json\` list them in \`findings\`. That field is absent if there are none,
and with \`--all\` also until one node is newer than 0.2.0. The [metric](../operating/monitoring.md#metrics)
\`cell_findings\` counts them.

| field | meaning |
|---|---|
| \`code\`, \`text\` | one of the codes below, and the sentence for people |
| \`severity\` | see the next table |
| \`fails\` | \`node\` if \`cell health\` exits with 1, \`cluster\` if only \`cell health --all\` does |
| \`node\`, \`service\`, \`subject\` | what it concerns; a subject is an instance, handler, host, listener or path |
| \`causedBy\` | the nodes whose outage would explain it; \`*\` is any node |
| \`missing\`, \`reason\` | the number of missing copies; why an instance is in its state |

| severity | dashboard | [notification](../operating/notifications.md) |
|---|---|---|
| problem | red | is posted, and pauses the heartbeat |
| warning | yellow | is posted |
| past | yellow | is posted if it recurs for 3 minutes |
| note | no trouble | none |

A code of a newer node keeps the severity that it has there. A sentence of an older node that Cell does not
recognize has the code \`unknown\`. Neither rolls an [upgrade](../operating/upgrading.md) back.`;

const GROUPS: Record<FindingRule["group"], readonly [title: string, text: string]> = {
  state: [
    "Services and instances",
    "The dashboard judges these for all nodes together. A service that is down on one node is a warning while it works " +
    "on another, and a service without any working instance is a problem.",
  ],
  node: ["A node", "Each agent finds these on its own node."],
  network: ["The network", "`cell status` and `cell members` show these too."],
  kept: [
    "Kept services",
    "The dashboard joins those of a service into one trouble. `cell status --all` shows them too.",
  ],
  cluster: ["The cluster", "A command or the dashboard finds these when it asks the nodes."],
  dashboard: [
    "Calls and restarts",
    "Only the dashboard and notifications find these, by watching all nodes over time.",
  ],
};

/** The Markdown blocks of `docs/reference/findings.md`. */
export function findingsPage(): string[] {
  const rules = Object.entries<FindingRule>(FINDING_RULES);
  const sections = Object.entries(GROUPS).flatMap(([group, [title, text]]) => [
    `## ${title}`,
    text,
    ...rules.filter(([, rule]) => rule.group === group)
      .flatMap(([code, rule]) => [`### \`${code}\``, `${rule.meaning} ${rule.advice}`, consequencesText(rule)]),
  ]);
  return [INTRODUCTION, ...sections];
}

function consequencesText({ severity, fails, blocksUpgrade, isQuiet, isPerNode }: FindingRule): string {
  return [
    `Severity: ${severity}.`,
    fails && `Fails \`cell health${fails === "cluster" ? " --all" : ""}\`.`,
    blocksUpgrade && "Rolls an upgrade back if it is new.",
    isPerNode && "Is posted for each node.",
    isQuiet && "Is never posted.",
  ].filter(Boolean).join(" ");
}
