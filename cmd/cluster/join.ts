import { type ClusterStatus, type Member, olderNodesText, shortNodeId } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import {
  CellError,
  decodeText,
  KIB,
  MS,
  pathTimeoutMs,
  pollWithin,
  RTT_MS_MAX,
  SECOND,
  UsageError,
} from "../../lib/base/mod.ts";
import { joinWarnings } from "../../lib/deploy/mod.ts";
import { NETWORK_DEFAULTS, nodeFile, readNodeFile } from "../../lib/host/home/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stderrStyle } from "../terminal/color.ts";
import { REGION, ZONE } from "../options/region_zone_options.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { ensureAgent } from "../node/start_agent.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import type { JoinArguments } from "./join_arguments.ts";
import { collectBytes } from "../../lib/host/sys/mod.ts";

/** The timeout of a join. It allows for every address in the token to time out, followed by LAN discovery and the slowest path. */
const JOIN_MS_MAX = pathTimeoutMs(90 * SECOND, "conversation", RTT_MS_MAX);
/** The maximum wait for the first peer, so that the output can name it. */
const FIRST_PEER_MS_MAX = 3 * SECOND;
/** After this long, the progress line says why a join may take longer. */
const SILENCE_MS = 10 * SECOND;
const POLL_MS = 50 * MS;
/** The limit for stdin, which is larger than the longest token. */
const STDIN_BYTES_MAX = 16 * KIB;

/** `cell join` */
export function command(): AnyCommand {
  return createCommand("join", {
    description: "Join the cluster that issued a token. Without a token, rejoin the cluster that this node has left.",
    examples: [
      ["cell join cell-AUA...", "the token of `cell token create` there"],
      ["cell join cell-AUA... 203.0.113.7:9043", "asks there, and nowhere else"],
      ["cell token create | ssh pi cell join -", "a token from stdin"],
      ["cell join", "back again after `cell leave`"],
    ],
    notes: "The node tries the addresses in the token, and then searches the LAN. Its\n" +
      "services keep running, and can call those of the other nodes by name.",
  })
    .usage("[token] [address] [options]")
    .argument("[token...]", "- reads it from stdin. After it: an address of a node of the cluster")
    .option("--region <region>", REGION)
    .option("--zone <zone>", ZONE)
    .option("--json", "print { cluster, nodeId, node, ... }")
    .action(async (words, { json, ...location }) => {
      const joinArguments = words.length === 0 ? undefined : await read(words);
      await ensureAgent(location);
      await using agent = await connectToAgent({ timeoutMs: JOIN_MS_MAX });
      const { before, status, members } = await join(agent, joinArguments);
      await leaveOlderNodes(agent, members);
      if (joinArguments !== undefined) warn(await joinWarnings(agent));
      if (json) return await printJson(status);
      const style = stderrStyle();
      if (joinArguments !== undefined && status.node !== before.node) {
        say(
          `another node is called ${before.node}, so this one is ${status.node}. To choose: id in node.toml, before joining`,
        );
      }
      say(
        `node ${style.bold(status.node)} (${shortNodeId(status.nodeId)}) is a member of ${describe(status, members)}`,
      );
      if (before.state === "left" && before.cluster === status.cluster && before.nodeId !== status.nodeId) {
        const earlier = shortNodeId(before.nodeId);
        say(`this machine was node ${earlier}, and the cluster's services wait for that node`);
        say(`unless another machine has a copy of its keys: cell members remove ${earlier}`);
      }
      say(style.dim("Try: cell members"));
    });
}

async function read(words: readonly string[]): Promise<JoinArguments> {
  const { readJoinArguments } = await import("./join_arguments.ts");
  return readJoinArguments(words[0] === "-" ? [await tokenFromStdin(), ...words.slice(1)] : words);
}

/** Joins the cluster, and returns this node's status before and after the join. */
async function join(agent: AgentClient, joinArguments: JoinArguments | undefined) {
  using line = new ProgressLine();
  line.update(planOf(joinArguments));
  const before = await agent.cluster();
  const timer = setTimeout(
    () => line.update("no answer yet; waiting longer in case the cluster is far away"),
    SILENCE_MS,
  );
  const status = await agent.join(joinArguments?.token, joinArguments?.address).finally(() => clearTimeout(timer));
  return { before, status, members: await membersSoon(agent) };
}

/** Leaves again, and throws FAILED_PRECONDITION, if a member is too old. Only a member learns the versions of the others. */
async function leaveOlderNodes(agent: AgentClient, members: readonly Member[]): Promise<void> {
  const older = olderNodesText(members);
  if (older === undefined) return;
  await agent.leave();
  throw new CellError("FAILED_PRECONDITION", `joining: ${older}. Then run cell join here, without a token`);
}

/** Returns the progress message that describes how the node will join. */
function planOf(joinArguments: JoinArguments | undefined): string {
  if (joinArguments === undefined) return "coming back to the cluster";
  const { address, addresses } = joinArguments;
  if (address !== undefined) return `asking ${address} to be let in`;
  const { isMulticast } = readNodeFile(nodeFile())?.network ?? NETWORK_DEFAULTS;
  if (addresses.length === 0) return `looking for the cluster${isMulticast ? " on the LAN" : ""}`;
  return `asking ${addresses.join(", ")} to be let in${isMulticast ? ", and the LAN" : ""}`;
}

/**
 * Returns the members after waiting briefly for a second one, since peers are listed a moment after the first contact.
 */
async function membersSoon(agent: AgentClient): Promise<Member[]> {
  return await pollWithin(FIRST_PEER_MS_MAX, () => agent.members(), ({ length }) => length > 1, {
    intervalMs: POLL_MS,
  });
}

function describe({ cluster }: ClusterStatus, members: readonly Member[]): string {
  const others = members.filter(({ isSelf }) => !isSelf).map(({ name }) => name);
  const shown = others.length === 0 ? "no other node yet" : `with ${others.slice(0, 5).join(", ")}`;
  return `cluster ${shortNodeId(cluster)}, ${shown}${others.length > 5 ? `, and ${others.length - 5} more` : ""}`;
}

async function tokenFromStdin(): Promise<string> {
  const tooLong = () => new UsageError(`stdin: expected a token, found more than ${STDIN_BYTES_MAX} bytes`);
  const text = decodeText(await collectBytes(Bun.stdin.stream(), STDIN_BYTES_MAX, tooLong), "stdin").trim();
  if (text !== "") return text;
  throw new UsageError(
    "stdin: expected a token, found nothing; `cell token create` on a node of the cluster prints one",
  );
}
