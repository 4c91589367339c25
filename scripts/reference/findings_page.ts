import {
  CLUSTER_RULES,
  DASHBOARD_RULES,
  DEPLOY_RULES,
  type FindingRule,
  NETWORK_RULES,
  NODE_RULES,
  PLACEMENT_RULES,
  type Rules,
  STATE_RULES,
} from "../../lib/service/findings/mod.ts";

const INTRODUCTION = `# Findings

<!-- \`make reference\` writes this page from the table of findings. Change that table. -->

A finding is something that Cell has found wrong. Its code stays the same in later releases, and its sentence may change.
\`cell health --json\` and \`cell health --all --json\` list them in \`findings\`. That field is absent if there are none.
The [metric](../operating/monitoring.md#metrics)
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
| note | not shown | none |

A code of a newer node keeps the severity that it has there. It never rolls an [upgrade](../operating/upgrading.md) back.`;

const DEPLOYS = `## Deploys

A deploy prints the sentences of these findings, and of some above. One that "asks" is a warning that needs your consent,
or \`--yes\`. \`cell deploy --json\` lists \`crashed\`, \`keeps-crashing\` and \`data-outside-volume\` in \`findings\`.`;

const GROUPS: readonly (readonly [rules: Rules, title: string, text: string])[] = [
  [
    STATE_RULES,
    "Services and instances",
    "The dashboard judges these for all nodes together. A service that is down on one node is a warning while it works " +
    "on another, and a service without any working instance is a problem.",
  ],
  [NODE_RULES, "A node", "Each agent finds these on its own node."],
  [NETWORK_RULES, "The network", "`cell status` and `cell members` show these too."],
  [
    PLACEMENT_RULES,
    "Placement and roll-outs",
    "The dashboard joins those of a service into one line. `cell status --all` shows them too.",
  ],
  [CLUSTER_RULES, "The cluster", "A command or the dashboard finds these when it asks the nodes."],
  [
    DASHBOARD_RULES,
    "Calls and restarts",
    "Only the dashboard and notifications find these, by watching all nodes over time.",
  ],
];

/** The Markdown blocks of `docs/reference/findings.md`. */
export function findingsPage(): string[] {
  const sections = GROUPS.flatMap(([rules, title, text]) => [
    `## ${title}`,
    text,
    ...Object.entries(rules)
      .flatMap(([code, rule]) => [`### \`${code}\``, `${rule.meaning} ${rule.advice}`, consequencesText(rule)]),
  ]);
  return [INTRODUCTION, ...sections, DEPLOYS, deployTable()];
}

function deployTable(): string {
  const rows = Object.entries(DEPLOY_RULES).map(([code, { severity, asks, advice }]) =>
    `| \`${code}\` | ${asks ? "asks" : severity} | ${advice} |`
  );
  return ["| code | severity | what to do |", "|---|---|---|", ...rows].join("\n");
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
