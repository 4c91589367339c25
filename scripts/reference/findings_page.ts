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

const INTRODUCTION = `<!-- \`make reference\` writes this page from the table of findings. Change that table. -->

# Findings

A finding is something that Cell has found wrong. Its code stays the same in later releases, and its sentence may change.
Each entry ends with the finding's severity, and with those of these consequences that it has:

- A **problem** is red on the dashboard, is [posted](../operating/notifications.md), and pauses the heartbeat.
- A **warning** is yellow, and is posted. A **past** one is posted only if it recurs for 3 minutes.
- A **note** is neither on the dashboard nor posted.
- It **fails the node** if \`cell health\` exits with 1, and **the cluster** if only \`cell health --all\` does.
- It **undoes upgrades** if a node that newly has it after an [upgrade](../operating/upgrading.md) is rolled back.

\`cell health --json\` lists them in \`findings\`, which is absent if there are none. Each has \`code\`, \`text\` and \`severity\`,
and may have:

- \`fails\`: \`node\` or \`cluster\`.
- \`node\`, \`service\`, \`subject\`: what it concerns. A subject is an instance, handler, host, listener or path.
- \`causedBy\`: the nodes whose outage would explain it; \`*\` is any node.
- \`missing\`, \`reason\`: the number of missing copies; why an instance is in its state.`;

const DEPLOYS = `## Deploys

A deploy prints the sentences of these findings, and of some above. \`cell deploy --json\` lists \`crashed\`,
\`keeps-crashing\` and \`data-outside-volume\` in \`findings\`.`;

const GROUPS: readonly (readonly [rules: Rules, title: string, text: string])[] = [
  [
    STATE_RULES,
    "Services and instances",
    "On the dashboard, a service that is down on one node is only a warning while it works on another.",
  ],
  [NODE_RULES, "A node", "Each agent finds these on its own node."],
  [NETWORK_RULES, "The network", "`cell status` and `cell members` show these too."],
  [PLACEMENT_RULES, "Placement and roll-outs", "`cell status --all` shows these too."],
  [CLUSTER_RULES, "The cluster", "A command or the dashboard finds these when it asks the nodes."],
  [
    DASHBOARD_RULES,
    "Calls and restarts",
    "Only the dashboard and notifications find these.",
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
  return [
    INTRODUCTION,
    ...sections,
    DEPLOYS,
    ...deployList("Warnings that need your consent, or `--yes`", ({ asks }) => asks === true),
    ...deployList("Other warnings", ({ asks, severity }) => !asks && severity !== "note"),
    ...deployList("Notes", ({ severity }) => severity === "note"),
  ];
}

function deployList(title: string, belongs: (rule: FindingRule) => boolean): string[] {
  const rules = Object.entries(DEPLOY_RULES).filter(([, rule]) => belongs(rule));
  return [`### ${title}`, rules.map(([code, { advice }]) => `- \`${code}\`: ${advice}`).join("\n")];
}

function consequencesText({ severity, fails, blocksUpgrade, isQuiet, isPerNode }: FindingRule): string {
  const consequences = [
    severity.replace(/^./, (letter) => letter.toUpperCase()),
    fails && `fails the ${fails}`,
    blocksUpgrade && "undoes upgrades",
    isPerNode && "posted per node",
    isQuiet && "never posted",
  ];
  return `_${consequences.filter(Boolean).join(", ")}._`;
}
