import { Argument } from "@commander-js/extra-typings";
import { type IssuedToken, type OpenToken, shortNodeId } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { SECOND, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import { countWithin } from "../options/parse_count.ts";
import { durationWithin, formatDuration } from "../options/duration.ts";
import { ensureAgent } from "../node/start_agent.ts";
import { warn } from "../terminal/warn.ts";
import { say } from "../terminal/stderr.ts";
import { print, printJson, printLines } from "../terminal/stdout.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";
import { isTerminal, STDOUT } from "../terminal/tty.ts";
import { given } from "../options/given_options.ts";
import { reportGaps } from "../command/incomplete_answer.ts";

const ACTIONS = ["create", "ls", "revoke"] as const;
const USES_MAX = 10_000;

const COLUMNS: readonly ItemColumn<OpenToken>[] = [
  { title: "ID", align: "left", cell: ({ id }) => id },
  { title: "USES LEFT", align: "right", cell: ({ usesLeft }) => String(usesLeft) },
  { title: "EXPIRES IN", align: "right", cell: timeLeftText },
];

interface TokenOptions {
  ttl?: number | undefined;
  uses?: number | undefined;
  json?: true | undefined;
}

/** `cell token` */
export function command(): AnyCommand {
  return createCommand("token", {
    description:
      "Let other machines join the cluster of this node. By default a token works once, within an hour. The first token turns the network on.",
    examples: [
      ["cell token create", "prints a token; there: cell join TOKEN"],
      ["cell token create --uses 20 --ttl 10m", "for a rack of machines"],
      ["cell token create | ssh pi cell join -", "without showing it to anybody"],
      ["cell token ls", "those that can still be used"],
      ["cell token revoke 3f9c2a71", "invalidate a token"],
    ],
    notes: "Whoever has a token can join: send it as you would send a password. A node that\n" +
      "is not an authority asks one for it. A node that has left founds a new cluster.",
  })
    .addArgument(new Argument("<action>", "what to do").choices(ACTIONS))
    .argument("[id]", "which token to revoke, as `cell token ls` shows it")
    .option("--ttl <duration>", "how long it can be used (default: 1h)", durationWithin(SECOND, Infinity))
    .option("--uses <count>", "how many machines may join with it (default: 1)", countWithin(1, USES_MAX))
    .option("--json", "print { token, id, ... }, or an array of { id, ... }")
    .action(async (action, id, options) => {
      assertFits(action, id, options);
      if (action === "create") return await create(options);
      if (action === "ls") return await list(options.json);
      await using agent = await connectToAgent();
      await agent.revokeToken(id!);
      say(`token ${id} is revoked; nodes that joined with it stay members`);
    });
}

async function create({ ttl, uses, json }: TokenOptions): Promise<void> {
  await ensureAgent();
  await using agent = await connectToAgent();
  const { state: before, cluster: left } = await agent.cluster();
  const issued = await agent.createToken(given({ ttlMs: ttl, uses }));
  if (before === "left" || before === "removed") await tellOfFounding(agent, left);
  if (json) return await printJson(issued);
  await print(`${issued.token}\n`);
  for (const line of hint(issued, isTerminal(STDOUT))) say(stderrStyle().dim(line));
}

/**
 * Tells the user if creating a join token founded a new cluster. That happens on a node that is no longer in its
 * cluster and has no key to admit others to it. `before` is the previous cluster's id.
 */
async function tellOfFounding(agent: AgentClient, before: string): Promise<void> {
  const { cluster } = await agent.cluster();
  if (cluster === before) return;
  say(`this node was out of cluster ${shortNodeId(before)}, and has founded cluster ${shortNodeId(cluster)}`);
  say("other nodes of the old one follow with cell leave, then cell join TOKEN");
  const stopped = (await agent.fleet()).services.filter(({ isStopped }) => isStopped);
  warn(
    stopped.map(({ name }) =>
      `${name} is stopped. If another node has its files, let that node join first. To start it: cell restart ${name}`
    ),
  );
}

/**
 * Returns instructions for using a token. They repeat the token only if it was shown on the terminal, so that a piped
 * token stays out of logs.
 */
function hint(
  { token, expiresAt, uses, addresses, holder }: IssuedToken,
  isShown: boolean,
): string[] {
  const who = uses === 1 ? "another machine" : `up to ${uses} other machines`;
  const leftMs = Math.max(0, expiresAt.getTime() - Date.now());
  // Round up, so that a one-hour token is not shown as 59 minutes.
  const within = formatDuration(Math.ceil(leftMs / SECOND) * SECOND);
  const reach = addresses.length === 0
    ? "it has no address: machines on the same LAN find this node, others need `cell join TOKEN HOST:PORT`"
    : `it has to be on the same LAN or to reach ${addresses.join(" or ")} (TCP and UDP)` +
      (addresses.every(isLoopback) ? ". That is this machine itself: it has no other address" : "");
  const maker = holder === undefined
    ? []
    : [`node ${holder} created the token, and must keep running until it is used`];
  return [`run on ${who} within ${within}: cell join ${isShown ? token : "TOKEN"}`, reach, ...maker];
}

function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address.startsWith("[::1]");
}

async function list(json: true | undefined): Promise<void> {
  await using agent = await connectToAgent();
  const [tokens, members] = await Promise.all([agent.tokens(), agent.members()]);
  const absent = members.filter(({ isAuthority, isSelf, state }) => isAuthority && !isSelf && state !== "alive");
  reportGaps(absent.map(({ name }) => `the tokens of node ${name} may be missing: it does not answer`));
  if (json) return await printJson(tokens);
  if (tokens.length === 0) return say("no token can be used; `cell token create` makes one");
  const columns = [...COLUMNS];
  if (tokens.some(({ holder }) => holder !== undefined)) {
    columns.push({ title: "HOLDER", align: "left", cell: ({ holder }) => holder ?? "this node" });
  }
  await printLines(itemTable(columns, tokens, stdoutStyle()));
}

function timeLeftText({ expiresAt }: OpenToken): string {
  return formatDuration(Math.max(0, expiresAt.getTime() - Date.now()));
}

/** Throws UsageError for an option or an id that does not apply to the subcommand. */
function assertFits(action: typeof ACTIONS[number], id: string | undefined, { ttl, uses, json }: TokenOptions): void {
  if (action === "revoke") {
    if (id === undefined) throw new UsageError("which token? `cell token ls` shows the ids of those that can be used");
    if (json) throw new UsageError("cell token revoke prints nothing: it has no --json");
  } else if (id !== undefined) throw new UsageError(`cell token ${action} takes no id, found "${id}"`);
  if (action !== "create" && (ttl ?? uses) !== undefined) {
    throw new UsageError("--ttl and --uses belong to cell token create");
  }
}
