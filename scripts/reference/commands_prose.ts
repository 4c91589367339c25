/** The parts of the reference of commands that no `--help` has. */

/** The commands that each guide explains, by the guide's path below `docs`. */
export const GUIDES: { readonly [page: string]: readonly string[] } = {
  "cluster/dht": ["dht"],
  "cluster/far-links": ["bundle"],
  "operating/scripting": ["wait"],
  "cluster/placement": ["move", "drain"],
  "cluster/membership": ["members", "leave"],
  "cluster/nodes": ["token", "join", "topology", "discover"],
  "cluster/lending": ["lend"],
  "cluster/registry": ["registry"],
  "cluster/round-trips": ["rtt", "vivaldi"],
  "cluster/secrets": ["secret"],
  "cluster/store": ["consensus", "kv", "lock"],
  "operating/agent": [
    "exec",
    "ps",
    "top",
    "logs",
    "history",
    "stop",
    "restart",
    "rm",
    "up",
    "down",
    "status",
    "health",
    "nucleus",
    "worker",
    "doctor",
  ],
  "operating/backups": ["backup", "restore"],
  "operating/deploying": ["deploy", "swap"],
  "operating/gateway": ["gateway"],
  "operating/https": ["domains"],
  "operating/monitoring": ["dashboard"],
  "operating/access": ["access"],
  "operating/notifications": ["notify"],
  "operating/releases": ["rollback"],
  "operating/routing": ["route"],
  "operating/scaling": ["scale", "autoscaler"],
  "operating/setup": ["setup"],
  "operating/upgrading": ["upgrade"],
  "reference/home": ["init"],
  "services/calling": ["call", "check", "bench"],
  "services/clients": ["generate"],
  "services/data": ["data"],
  "services/dev": ["dev"],
  "services/events": ["publish", "events"],
  "services/workflows": ["runs"],
  "services/import": ["import"],
  "services/databases": ["add", "db"],
  "services/macros": ["expand"],
  "services/programs": ["forward"],
  "services/testing": ["test"],
  "services/writing": ["new", "run", "describe", "diff"],
  "start/installing": ["completions"],
};

/** The opening of the page. */
export const INTRODUCTION = `The executable has the same reference:

    cell help commands        # every command, one per line
    cell COMMAND --help       # the options and examples of a command
    cell help exit-codes      # all exit codes
    cell help environment     # the variables that Cell reads
    cell help guide [TOPIC]   # the pages of this manual
    cell --version --json     # the version, and the commit that the binary was built from

\`--remote HOST\` sends a command to another machine [over ssh](../operating/remote.md). Most commands also work
[on another node](../cluster/nodes.md) of the cluster: \`cell ps --all\`, \`cell logs vps/hello -f\`,
\`cell scale hello 3 --on vps\`.`;

/** The conventions that all commands share. */
export const IN_SCRIPTS = `## In scripts

Commands print data to stdout, and everything else to stderr. Every command that ends by itself takes \`--json\`: see
[scripting](../operating/scripting.md). On Linux a command refuses an argument that is not UTF-8, with exit code 2.`;

/** The forms of commands that the guides do not teach. */
export const OTHER_FORMS = `## Other forms

These forms work too. The guides use the ones in the second column.

| form | usual form | difference |
| - | - | - |
| \`cell swap NAME FILE\` | \`cell deploy FILE --name NAME\` | refuses a name that is not deployed |
| \`cell deploy FILE --spread BY --replicas N\` | \`cell deploy FILE --keep N\` | none, with \`--spread BY\`; a role is placed once, see below |
| \`--env PASSWORD=VALUE\` | \`cell secret set\` | not hidden like a secret; a rollback brings it back |

### \`--spread\` of a role

**Placement.** The deploy assigns replicas round-robin to the live regions (or zones, or nodes), larger ones first. It
does the same for the zones of a region and the nodes of a zone, and divides \`--min\` and \`--max\` in the same way. The
same nodes always get the same shares, so a repeated deploy changes nothing.

**Variables and secrets** of a role belong to each node. Set secrets, and roll back, on each node with \`--on\`.

**Lost nodes.** Each node keeps its own replicas running, and nothing moves by itself. When a node dies, callers use the
other nodes until it is back. Deploy again to spread the replicas over the remaining nodes.

**Partial deploys.** If a node fails during a deploy, the other nodes still get their replicas. The error says which node
failed, why, and where the old release still answers. If a new release misses a node that is offline, the deploy exits
with 1, and \`--json\` names the node in \`skipped\`. That node returns with its old release, which \`cell doctor\` and
\`cell health --all\` report.`;
