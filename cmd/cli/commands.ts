import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import type { AnyCommand, Program } from "../command/command.ts";
import {
  FOREGROUND,
  type Placement,
  placeOfCall,
  placeOfData,
  placeOfMeasurement,
  placeOfRestore,
  placeOfRole,
} from "../remote/placement.ts";

/**
 * The kind of a command's operand, which determines what tab completion offers.
 *
 * - "supervised": a deployed service or the agent itself.
 * - "placed": a supervised service on this node, or NODE/SERVICE.
 * - "discovered": a service anywhere in the cluster.
 * - "source": a file or a role.
 * - "action": a subcommand, such as `put` of `cell kv`.
 * - "key" and "member": a key or a member of the store.
 * - "word": free text, without completion.
 */
export type Operand =
  | "file"
  | "source"
  | "service"
  | "deployed"
  | "kept"
  | "supervised"
  | "count"
  | "method"
  | "argument"
  | "reference"
  | "shell"
  | "placed"
  | "discovered"
  | "token action"
  | "token"
  | "members action"
  | "members operand"
  | "node"
  | "action"
  | "key"
  | "member"
  | "event"
  | "word";

/** The exports of a file that implements a command. */
interface CommandModule {
  command(program: Program): CommandUnknownOpts;
}

/** A command's metadata, which is available without loading its code. */
export interface CommandEntry {
  readonly name: string;
  readonly group: "Services" | "Node" | "Cluster" | "Development" | "Roles";
  /** Marks an alternative form of another command, which `cell --help` omits. */
  readonly isAlternative?: true;
  /** The command and its operands, as the help shows them. */
  readonly usage: string;
  readonly summary: string;
  /** The kinds of the operands, in order. The last one repeats if `operandsRepeat` is set. */
  readonly operands?: readonly Operand[];
  readonly operandsRepeat?: true;
  /** The process keeps running after the action returns, until its event loop is empty. */
  readonly keepsRunning?: true;
  /** The machine on which the command runs under `--remote`. */
  readonly remote: Placement;
  load(): Promise<CommandModule>;
}

/** A command as the table has it. Its name is the first word of `usage`. */
type Row = Omit<CommandEntry, "name" | "group">;

const SERVICES: readonly Row[] = [
  {
    usage: "run FILE|FOLDER",
    summary: "serve what a file exports, or run a script",
    operands: ["file"],
    keepsRunning: true,
    remote: "local",
    load: () => import("../run/run.ts"),
  },
  {
    usage: "call SERVICE METHOD [ARG...]",
    summary: "call a method",
    operands: ["service", "method", "argument"],
    operandsRepeat: true,
    remote: placeOfCall,
    load: () => import("../call/call.ts"),
  },
  {
    usage: "deploy FILE|FOLDER",
    summary: "keep instances of a service running",
    operands: ["source"],
    remote: "client",
    load: () => import("../deploy/deploy.ts"),
  },
  {
    usage: "ps [SERVICE]",
    summary: "list instances: state, calls, latency, memory",
    operands: ["service"],
    remote: "server",
    load: () => import("../observe/ps.ts"),
  },
  {
    usage: "logs SERVICE",
    summary: "show what a service prints",
    operands: ["placed"],
    remote: "server",
    load: () => import("../observe/logs.ts"),
  },
  {
    usage: "history [SERVICE]",
    summary: "show deploys, crashes and outages over time",
    operands: ["discovered"],
    remote: "server",
    load: () => import("../observe/history.ts"),
  },
  {
    usage: "scale SERVICE COUNT",
    summary: "change how many instances run",
    operands: ["deployed", "count"],
    remote: "server",
    load: () => import("../deploy/scale.ts"),
  },
  {
    isAlternative: true,
    usage: "swap SERVICE FILE|FOLDER",
    summary: "another form of deploy FILE --name SERVICE",
    operands: ["deployed", "file"],
    remote: "client",
    load: () => import("../deploy/swap.ts"),
  },
  {
    usage: "stop SERVICE",
    summary: "stop all instances, keep the service deployed",
    operands: ["deployed"],
    remote: "server",
    load: () => import("../deploy/stop.ts"),
  },
  {
    usage: "restart SERVICE",
    summary: "restart all instances without downtime, usually",
    operands: ["supervised"],
    remote: "server",
    load: () => import("../deploy/restart.ts"),
  },
  {
    usage: "rm SERVICE",
    summary: "stop a service and remove it",
    operands: ["deployed"],
    remote: "server",
    load: () => import("../deploy/rm.ts"),
  },
  {
    usage: "rollback SERVICE",
    summary: "bring back an earlier release of a service",
    operands: ["deployed"],
    remote: "client",
    load: () => import("../deploy/rollback.ts"),
  },
  {
    usage: "move SERVICE FROM TO",
    summary: "move a service to another node",
    operands: ["kept", "node", "node"],
    remote: "server",
    load: () => import("../deploy/move.ts"),
  },
  {
    usage: "top [SERVICE]",
    summary: "watch the instances live",
    operands: ["service"],
    remote: "server",
    load: () => import("../observe/top.ts"),
  },
  {
    usage: "exec SERVICE -- CMD",
    summary: "run a command in a service's folder and sandbox",
    operands: ["service"],
    remote: "client",
    load: () => import("../exec/exec.ts"),
  },
  {
    usage: "forward SERVICE [PORT]",
    summary: "open a local port that leads to a service",
    operands: ["service", "word"],
    remote: "client",
    load: () => import("../forward/forward.ts"),
  },
  {
    usage: "data [ACTION] SERVICE",
    summary: "show, fetch and restore a service's files",
    operands: ["action"],
    remote: placeOfData,
    load: () => import("../data/data.ts"),
  },
  {
    usage: "db ACTION [SERVICE]",
    summary: "open, upgrade or give a password to a database",
    operands: ["action"],
    remote: "client",
    load: () => import("../db/db.ts"),
  },
  {
    usage: "domains [cert|renew|delegate]",
    summary: "show the public hosts and their certificates",
    operands: ["action"],
    remote: "client",
    load: () => import("../domains/domains.ts"),
  },
  {
    usage: "notify add|ls|rm|test",
    summary: "post problems to Slack, Discord or ntfy",
    operands: ["action"],
    remote: "client",
    load: () => import("../notify/notify.ts"),
  },
  {
    usage: "publish EVENT [FIELD...]",
    summary: "publish an event to its handlers",
    operands: ["event", "word"],
    operandsRepeat: true,
    remote: placeOfCall,
    load: () => import("../events/publish.ts"),
  },
  {
    usage: "events [ACTION]",
    summary: "show events, schedules and dead letters",
    operands: ["action"],
    remote: "server",
    load: () => import("../events/events.ts"),
  },
  {
    usage: "runs SERVICE [KEY]",
    summary: "show, retry and cancel the runs of workflows",
    operands: ["service", "word"],
    remote: "server",
    load: () => import("../runs/runs.ts"),
  },
  {
    usage: "wait CONDITION",
    summary: "block until a service or a cluster is ready",
    operands: ["action"],
    remote: "server",
    load: () => import("../wait/wait.ts"),
  },
  {
    usage: "setup [HOST]",
    summary: "install Cell as a service of a machine",
    remote: "local",
    load: () => import("../setup/setup.ts"),
  },
  {
    usage: "import [FOLDER]",
    summary: "write cell.toml for an existing project",
    operands: ["file"],
    remote: "local",
    load: () => import("../project/import.ts"),
  },
];

const NODE: readonly Row[] = [
  {
    usage: "up",
    summary: "start the agent that keeps services running",
    remote: "server",
    load: () => import("../node/up.ts"),
  },
  {
    usage: "down",
    summary: "stop the deployed services and the agent",
    remote: "server",
    load: () => import("../node/down.ts"),
  },
  {
    usage: "status",
    summary: "show the agent and the deployed services",
    remote: "server",
    load: () => import("../observe/status.ts"),
  },
  {
    usage: "health",
    summary: "say whether all is well, and if not why",
    remote: "server",
    load: () => import("../observe/health.ts"),
  },
  {
    usage: "dashboard",
    summary: "open the dashboard in a browser",
    remote: "client",
    load: () => import("../dashboard/dashboard.ts"),
  },
  {
    usage: "init",
    summary: "create the home directory",
    remote: "server",
    load: () => import("../node/init.ts"),
  },
  {
    usage: "nucleus",
    summary: "run the agent in the foreground",
    remote: FOREGROUND,
    load: () => import("../node/nucleus.ts"),
  },
  {
    usage: "worker",
    summary: "run an agent that has no other role",
    remote: FOREGROUND,
    load: async () => ({ command: (await import("../node/nucleus.ts")).workerCommand }),
  },
  {
    usage: "doctor",
    summary: "check what this machine and home lack",
    remote: "server",
    load: () => import("../node/doctor.ts"),
  },
  {
    usage: "upgrade",
    summary: "bring every node to this version of Cell",
    remote: "option",
    load: () => import("../upgrade/upgrade.ts"),
  },
  {
    usage: "backup FILE | --to PLACE",
    summary: "save this node and its services in one file",
    operands: ["file"],
    remote: "client",
    load: () => import("../node/backup.ts"),
  },
  {
    usage: "restore FILE | PLACE",
    summary: "restore this node from a backup",
    operands: ["file"],
    remote: placeOfRestore,
    load: () => import("../node/restore.ts"),
  },
];

const CLUSTER: readonly Row[] = [
  {
    usage: "token create|ls|revoke",
    summary: "let other machines join this one",
    operands: ["token action", "token"],
    remote: "server",
    load: () => import("../cluster/token.ts"),
  },
  {
    usage: "access [add|rm NAME]",
    summary: "give people rights for an application",
    operands: ["action"],
    remote: "client",
    load: () => import("../access/access.ts"),
  },
  {
    usage: "join TOKEN [HOST:PORT]",
    summary: "join this machine to a cluster",
    operands: ["word", "word"],
    remote: "server",
    load: () => import("../cluster/join.ts"),
  },
  {
    usage: "members [ACTION NODE]",
    summary: "list the nodes; remove, promote or demote one",
    operands: ["members action", "members operand"],
    remote: "client",
    load: () => import("../cluster/members.ts"),
  },
  {
    usage: "topology",
    summary: "show regions, nodes and instances as a tree",
    remote: "client",
    load: () => import("../cluster/topology.ts"),
  },
  {
    usage: "discover [SERVICE]",
    summary: "list the instances in the cluster",
    operands: ["discovered"],
    remote: "server",
    load: () => import("../cluster/discover.ts"),
  },
  {
    usage: "rtt [NODE] [NODE]",
    summary: "estimate the round trip between nodes",
    operands: ["node", "node"],
    remote: "server",
    load: () => import("../cluster/rtt.ts"),
  },
  {
    usage: "drain NODE",
    summary: "move the services with placement off a node",
    operands: ["node"],
    remote: "server",
    load: () => import("../cluster/drain.ts"),
  },
  {
    usage: "leave",
    summary: "take this node out of its cluster",
    remote: "server",
    load: () => import("../cluster/leave.ts"),
  },
  {
    usage: "bundle export|import",
    summary: "carry events and deploys to a node in a file",
    operands: ["action"],
    remote: "client",
    load: () => import("../bundle/bundle.ts"),
  },
  {
    usage: "secret set|ls|rm SERVICE",
    summary: "give a service passwords and keys",
    operands: ["action"],
    remote: "client",
    load: () => import("../secret/secret.ts"),
  },
  {
    usage: "kv put|get|del|ls|watch|txn",
    summary: "keep keys that several machines agree on",
    operands: ["action"],
    remote: (args) => args.includes("txn") ? "server-stdin" : "server",
    load: () => import("../store/kv/kv.ts"),
  },
  {
    usage: "lock NAME -- COMMAND...",
    summary: "run a command under a cluster-wide lock",
    operands: ["word", "file"],
    operandsRepeat: true,
    remote: "client",
    load: () => import("../store/lock.ts"),
  },
];

const DEVELOPMENT: readonly Row[] = [
  {
    usage: "dev [FOLDER]",
    summary: "run an application, and restart what changes",
    operands: ["file"],
    remote: "local",
    load: () => import("../dev/dev.ts"),
  },
  {
    usage: "describe SERVICE|FILE",
    summary: "show methods, types and docs",
    operands: ["reference"],
    remote: "client",
    load: () => import("../project/describe.ts"),
  },
  {
    usage: "add DATABASE [SERVICE...]",
    summary: "add postgres, mariadb or redis to a project",
    remote: "client",
    load: () => import("../project/add.ts"),
  },
  {
    usage: "check FILE...",
    summary: "check types, and calls of services as they run",
    operands: ["file"],
    operandsRepeat: true,
    remote: "client",
    load: () => import("../project/check.ts"),
  },
  {
    usage: "expand [FILE...]",
    summary: "apply the macros that types name with @expand",
    operands: ["file"],
    operandsRepeat: true,
    remote: "client",
    load: () => import("../project/expand.ts"),
  },
  {
    usage: "diff OLD NEW",
    summary: "show what a change of types breaks",
    operands: ["reference", "reference"],
    remote: "client",
    load: () => import("../project/diff.ts"),
  },
  {
    usage: "generate SERVICE",
    summary: "write a client in Python, Go, Rust and more",
    operands: ["reference"],
    remote: "client",
    load: () => import("../project/generate.ts"),
  },
  {
    usage: "test [FILE...]",
    summary: "run tests, with mocks of other services",
    operands: ["file"],
    operandsRepeat: true,
    remote: "local",
    load: () => import("../project/test.ts"),
  },
  {
    usage: "new NAME",
    summary: "create a service or an application",
    operands: ["word"],
    remote: "local",
    load: () => import("../project/new.ts"),
  },
  {
    usage: "bench SERVICE METHOD [ARG...]",
    summary: "measure latency and throughput of a method",
    operands: ["service", "method", "argument"],
    operandsRepeat: true,
    remote: placeOfMeasurement,
    load: () => import("../call/bench.ts"),
  },
  {
    usage: "route SERVICE [METHOD ARG...]",
    summary: "show which instances get the calls, and why",
    operands: ["service", "method", "argument"],
    operandsRepeat: true,
    remote: placeOfMeasurement,
    load: () => import("../call/route.ts"),
  },
  {
    usage: "registry ACTION",
    summary: "publish, find and install signed services",
    operands: ["action"],
    remote: (args) => args[0] === "install" ? "client" : "local",
    load: () => import("../registry/registry.ts"),
  },
  {
    usage: "lend [AUTHOR]",
    summary: "run an author's open services within limits",
    operands: ["word"],
    remote: "local",
    load: () => import("../lend/lend.ts"),
  },
  {
    usage: "completions bash|zsh|fish",
    summary: "print tab completion for a shell",
    operands: ["shell"],
    remote: "local",
    load: () => import("./completions/completions.ts"),
  },
];

/** Every command but those of roles, in the order of the help. This table is all that is loaded before a command is known. */
export const COMMANDS: readonly CommandEntry[] = [
  ...entriesOf("Services", SERVICES),
  ...entriesOf("Node", NODE),
  ...entriesOf("Cluster", CLUSTER),
  ...entriesOf("Development", DEVELOPMENT),
];

function entriesOf(group: CommandEntry["group"], rows: readonly Row[]): CommandEntry[] {
  return rows.map((row) => ({ ...row, name: row.usage.split(" ")[0]!, group }));
}

/** The loaders of each role's subcommands, by role name. */
const ROLE_SUBCOMMANDS: { readonly [role: string]: () => Promise<(program: Program) => AnyCommand[]> } = {
  consensus: async () => (await import("../store/consensus/subcommands.ts")).subcommands,
  dht: async () => (await import("../dht/subcommands.ts")).subcommands,
  gateway: async () => (await import("../gateway/subcommands.ts")).subcommands,
};

/** Returns all commands of a program, including those of its roles. */
export function commandsOf({ roles }: Pick<Program, "roles">): readonly CommandEntry[] {
  return [
    ...COMMANDS,
    ...roles.map((role): CommandEntry => ({
      name: role.name,
      group: "Roles",
      usage: role.name,
      summary: role.summary,
      operands: ["action"],
      remote: (args) => placeOfRole(role.name, args),
      load: async () => {
        const { roleCommand } = await import("./role_command.ts");
        const subcommands = await ROLE_SUBCOMMANDS[role.name]?.();
        return { command: (program) => roleCommand(role, subcommands?.(program) ?? []) };
      },
    })),
  ];
}
