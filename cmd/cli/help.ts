import { HELP_WIDTH } from "../command/command.ts";
import type { Style } from "../terminal/color.ts";
import { type CommandEntry, COMMANDS } from "./commands.ts";

const GROUPS = ["Services", "Node", "Cluster", "Development"] as const;

/** The topics of `cell help TOPIC` that are not commands. */
export const TOPICS = ["commands", "environment", "exit-codes", "guide"] as const;

const USAGE_WIDTH = Math.max(...COMMANDS.map(({ usage }) => usage.length)) + 2;

/**
 * The commands that have their own line in `cell --help`, in the order in which a newcomer needs them. Other commands are
 * only named there; `cell help commands` describes all.
 */
export const ESSENTIALS = [
  "new",
  "import",
  "dev",
  "setup",
  "deploy",
  "status",
  "logs",
  "history",
  "rollback",
  "secret",
  "data",
];

const GROUP_WIDTH = Math.max(...GROUPS.map((group) => group.length)) + 2;

/** `cell --help`: one screen of 80 by 24. Its first sentence also opens the README and `package.json`. */
export function helpText(style: Style): string {
  const essentials = ESSENTIALS.flatMap((name) => COMMANDS.filter((entry) => entry.name === name));
  return [
    style.bold("Cell runs your services on your own machines, from one board to a cluster."),
    ...essentials.map(commandLine),
    commandLine({ usage: "COMMAND --remote HOST", summary: "do it on that server, over ssh" }),
    `${style.bold("Example:")} cell setup root@vps --public && cell deploy . --remote root@vps`,
    ...GROUPS.map((group) => otherCommandsText(group, style)),
    "More: `cell help commands`, `cell COMMAND --help`. The manual: `cell help guide`",
  ].join("\n");
}

/** The names of a group's commands that have no line of their own. */
function otherCommandsText(group: CommandEntry["group"], style: Style): string {
  const others = COMMANDS.filter((entry) =>
    entry.group === group && !ESSENTIALS.includes(entry.name) && !entry.isAlternative
  );
  const heading = `${style.bold(group.padEnd(GROUP_WIDTH))}${style.dim("also:")} `;
  const column = Bun.stringWidth(heading);
  const list = Bun.wrapAnsi(others.map(({ name }) => name).join(", "), HELP_WIDTH - column);
  return heading + list.replaceAll("\n", `\n${" ".repeat(column)}`);
}

/** `cell help commands`: every command with what it does. */
export function commandsText(commands: readonly CommandEntry[], style: Style): string {
  const groups = [...Map.groupBy(commands, ({ group }) => group)].map(([group, entries]) =>
    [style.bold(group), ...entries.map(commandLine), ""].join("\n")
  );
  return [
    ...groups,
    "`cell COMMAND --help` shows options and examples, `cell help exit-codes` what\n" +
    "exit codes mean, `cell help environment` the variables that are read. Data goes\n" +
    "to stdout, all else to stderr; with --json, a failure is stderr's last line.\n" +
    "--remote HOST reaches a machine over ssh. `cell help guide` has the manual.",
  ].join("\n");
}

function commandLine({ usage, summary }: Pick<CommandEntry, "usage" | "summary">): string {
  return `  ${usage.padEnd(USAGE_WIDTH)}${summary}`;
}

/** `cell help environment`. */
export const ENVIRONMENT_TEXT = `Environment variables

  CELL_HOME           the home directory (default: ~/.cell)
  CELL_REMOTE         the ssh host that commands go to, like --remote HOST
  CELL_STAGE          the stage, like --stage (default: production)
  CELL_TRANSPORT      the transport of calls:
                      uds   a Unix socket: reaches this machine only
                      shm   shared memory or an error: this machine only
                      quic, tls
                            the network, even to this machine
                      auto  the default: locally shared memory where it works,
                            once a connection has made some calls; to others
                            the faster of QUIC and TLS, else via their agent
  CELL_UDP            what receives datagrams: runtime (default), or uring
  CELL_GIT_TOKEN      the token for git mirrors of the registry, over HTTPS
  DHT_PORT, ...       the options of cell dht, in capitals
  GATEWAY_HTTP, ...   the options of cell gateway, likewise
  CELL_LOG            debug: cell discover says where it looked
  NO_COLOR, FORCE_COLOR, TERM=dumb
                      whether output has colours

A client's own option wins: connect("hello", { transport: "uds" }).`;

/** `cell help exit-codes`. */
export const EXIT_CODES_TEXT = `Exit codes

  0  ok
  1  the call or the check failed, or something is not as it should be; also an
     answer that lacks a node's part, which stderr names after "incomplete:"
  2  wrong usage: an unknown command or option, a missing or malformed argument
  3  no such service, method, instance, node or release, or no agent
  4  deadline exceeded
  5  refused: permission or identity
  6  \`cell kv\`, \`cell dht\`: there is no such key
  7  \`cell kv\`, \`cell dht\`: the conditions did not hold, nothing was written

\`cell exec\` exits with the code of its command.
\`cell lock\` exits with the code of its command, else with one of these:

  124  somebody else has the lock
  125  the lock was lost while the command ran, which was ended
  126  the command cannot be executed
  127  there is no such command

An error that a method throws exits with 1, whatever its code, except for
DEADLINE_EXCEEDED (4), PERMISSION_DENIED and UNAUTHENTICATED (5).
A closed stdout, as in \`cell ps | head -1\`, is no error.`;
