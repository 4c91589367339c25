import { join as joinPath } from "node:path";
import { type ClusterStatus, type Member, shortNodeId } from "../../lib/service/agent_api/mod.ts";
import { connectNucleus, type NucleusClient } from "../../lib/service/agent_client/mod.ts";
import { decodeText, KIB, MS, SECOND } from "../../lib/base/mod.ts";
import { home, NETWORK_DEFAULTS, readNodeFile } from "../../lib/host/home/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import { type AnyCommand, createCommand } from "../cli/command.ts";
import type { Invitation } from "./join_words.ts";
import { placeOf, REGION, ZONE } from "../options/place_options.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { ensureNucleus } from "../node/start_nucleus.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { UsageError } from "../cli/usage_error.ts";

/** Every address in a token may be one that does not answer, and then the LAN is asked. */
const JOIN_MS_MAX = 90 * SECOND;
/** How long the first other node is waited for, so that it can be named. */
const MEET_MS_MAX = 3 * SECOND;
const POLL_MS = 50 * MS;
/** More than the longest token. */
const STDIN_BYTES_MAX = 16 * KIB;

interface Joined {
  readonly before: ClusterStatus;
  readonly status: ClusterStatus;
  readonly members: readonly Member[];
}

/** `cell join` */
export function command(): AnyCommand {
  return createCommand("join", {
    description: "Make this machine a node of the cluster that a token is of. Without a token: come back " +
      "to the cluster that this node has left.",
    examples: [
      ["cell join cell-AUA...", "the token of `cell token create` there"],
      ["cell join cell-AUA... 203.0.113.7:9043", "asks there, and nowhere else"],
      ["cell token create | ssh pi cell join -", "a token from stdin"],
      ["cell join", "back again after `cell leave`"],
    ],
    notes: "The addresses in the token are tried, then the LAN is asked. What runs here goes\n" +
      "on, and services of the other nodes can be called by their names.",
  })
    .usage("[token] [address] [options]")
    .argument("[token...]", "- reads it from stdin. After it: an address of a node of the cluster")
    .option("--region <region>", REGION)
    .option("--zone <zone>", ZONE)
    .option("--json", "print { cluster, nodeId, node, ... }")
    .action(async (words, { json, ...place }) => {
      const invitation = words.length === 0 ? undefined : await read(words);
      await ensureNucleus(placeOf(place));
      const { before, status, members } = await join(invitation);
      if (json) return await printJson(status);
      const style = stderrStyle();
      if (invitation !== undefined && status.node !== before.node) {
        say(
          `another node is called ${before.node}, so this one is ${status.node}. To choose: id in node.toml, before joining`,
        );
      }
      say(
        `node ${style.bold(status.node)} (${shortNodeId(status.nodeId)}) is a member of ${describe(status, members)}`,
      );
      if (before.state === "left" && before.cluster === status.cluster && before.nodeId !== status.nodeId) {
        const earlier = shortNodeId(before.nodeId);
        say(`this machine was node ${earlier}, and kept services wait for that node`);
        say(`unless another machine has a copy of its keys: cell members remove ${earlier}`);
      }
      say(style.dim("Try: cell members"));
    });
}

async function read(words: readonly string[]): Promise<Invitation> {
  const { readInvitation } = await import("./join_words.ts");
  return readInvitation(words[0] === "-" ? [await tokenFromStdin(), ...words.slice(1)] : words);
}

/** Joins, and gives the status of this node from before and after. */
async function join(invitation: Invitation | undefined): Promise<Joined> {
  await using nucleus = await connectNucleus({ timeoutMs: JOIN_MS_MAX });
  const line = new ProgressLine();
  line.update(planOf(invitation));
  try {
    const before = await nucleus.cluster();
    const status = await nucleus.join(invitation?.token, invitation?.address);
    return { before, status, members: await membersSoon(nucleus) };
  } finally {
    line.clear();
  }
}

/** What is being done, for people. */
function planOf(invitation: Invitation | undefined): string {
  if (invitation === undefined) return "coming back to the cluster";
  const { address, addresses } = invitation;
  if (address !== undefined) return `asking ${address} to be let in`;
  const { isMulticast } = readNodeFile(joinPath(home(), "node.toml"))?.network ?? NETWORK_DEFAULTS;
  if (addresses.length === 0) return `looking for the cluster${isMulticast ? " on the LAN" : ""}`;
  return `asking ${addresses.join(", ")} to be let in${isMulticast ? ", and the LAN" : ""}`;
}

/** The others are known a moment after they have been met; who is alone is not kept waiting for long. */
async function membersSoon(nucleus: NucleusClient): Promise<Member[]> {
  for (const startedAt = performance.now();;) {
    const members = await nucleus.members();
    if (members.length > 1 || performance.now() - startedAt > MEET_MS_MAX) return members;
    await Bun.sleep(POLL_MS);
  }
}

function describe({ cluster }: ClusterStatus, members: readonly Member[]): string {
  const others = members.filter(({ isSelf }) => !isSelf).map(({ name }) => name);
  const shown = others.length === 0 ? "no other node yet" : `with ${others.slice(0, 5).join(", ")}`;
  return `cluster ${shortNodeId(cluster)}, ${shown}${others.length > 5 ? `, and ${others.length - 5} more` : ""}`;
}

async function tokenFromStdin(): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of Bun.stdin.stream()) {
    bytes += chunk.length;
    if (bytes > STDIN_BYTES_MAX) {
      throw new UsageError(`stdin: expected a token, found more than ${STDIN_BYTES_MAX} bytes`);
    }
    chunks.push(chunk);
  }
  const text = decodeText(Buffer.concat(chunks), "stdin").trim();
  if (text !== "") return text;
  throw new UsageError(
    "stdin: expected a token, found nothing; `cell token create` on a node of the cluster prints one",
  );
}
