import type { Delegation, DrainProgress, KeptService } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, holdsWithin, LEAVE_ANSWERS_MS, MS, nameList, UsageError } from "../../lib/base/mod.ts";
import { STORE } from "../../lib/store/client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { delegationOf } from "../domains/delegate.ts";
import { onlyAuthorityWarnings } from "../node/absence_warnings.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { handOverEvents } from "../events/departing_node.ts";
import { openStore } from "../store/kv/open_store.ts";
import { neededCopyWarnings } from "../../lib/deploy/consequences/mod.ts";
import { settleStoreMembers } from "../../lib/deploy/rollout/mod.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { printJson } from "../terminal/stdout.ts";

const POLL_MS = 200 * MS;
const OFF_ADVICE =
  "\nIf that node has stopped, it needs no drain: other nodes take its replicas after their replace_after. " +
  "cell status --all names the services that wait for its files.";

/** `cell drain` */
export function command(program: Program): AnyCommand {
  return createCommand("drain", {
    description:
      "Move all services with placement and all stored events off a node, without losing a call. The node stays a " +
      "member, and takes no replica until --undo, also after a reboot.",
    examples: [
      ["cell drain pi", "returns when they have moved"],
      ["cell drain pi --undo", "pi takes its share again"],
    ],
    notes: "Exit code 1, and nothing moves, when a service has no other node to go to.\n" +
      "Exit code 1 also when no node takes its events, except with --leave-data.\n" +
      "A service without placement stays, and is down while its only node is off.\n" +
      "`cell move` moves it. A role without placement stays too.",
  })
    .argument("<node>", "its name or id")
    .option("--undo", "let the node take replicas again")
    .option("--leave-data", "also move services with files in data/; the files stay behind")
    .option("-d, --detach", "do not wait until it is done")
    .option("--json", "print { node, isDrained, remaining, staying }")
    .action(async (node, { undo, leaveData, detach, json }) => {
      if (undo && leaveData) throw new UsageError("--undo moves no data: leave out --leave-data");
      await using agent = await connectToAgent({ node }).catch((error: unknown) => {
        if (!undo && error instanceof CellError && error.code === "UNAVAILABLE") error.message += OFF_ADVICE;
        throw error;
      });
      const { node: name, nodeId } = await agent.cluster();
      if (undo) {
        await agent.undrain();
        if (json) await printJson({ node: name, isDrained: false, remaining: [], staying: [] });
        return say(`${name} takes replicas again`);
      }
      const wasPublic = await askForAdvice(`whether ${name} is public`, agent.publicNode()) !== null;
      const { remaining, byHand } = await drain(agent, name, leaveData === true, detach === true);
      const { services } = await agent.fleet();
      const copied = remaining.length > 0 ? [] : services.filter(({ copies }) => copies);
      if (copied.length > 0) await settleStoreMembers(printingContext(agent), () => openStore(program), name);
      warn([...neededCopyWarnings(copied, nodeId), ...await onlyAuthorityWarnings(agent, nodeId)]);
      const problem = remaining.length > 0 ? await agent.handOverAfterDrain() : await handOverEvents(agent, name);
      if (problem && !leaveData) {
        const advice = "Its replicas have moved, and its agent keeps trying to move the events. " +
          "Drain it again later, or with --leave-data to go on without them";
        throw new CellError("FAILED_PRECONDITION", `draining ${name}: ${problem}.\n${advice}`);
      }
      if (problem) warn([problem]);
      const delegation = wasPublic ? await delegationAfterDrain(agent, detach === true) : null;
      say(remaining.length === 0 ? `${name} is drained` : `${name} is being drained; see cell status --all`);
      // Leave the Raft store out of the warning about services that stay, if the drain has already checked it for
      // services with replicated data. Its member may have moved off this node.
      const staying = byHand.filter((service) => copied.length === 0 || service !== STORE);
      if (json) await printJson({ node: name, isDrained: remaining.length === 0, remaining, staying });
      const hasStandIn = delegation?.nodes.some(({ isServing }) => isServing);
      warn(stayingWarnings(name, staying.filter((service) => !hasStandIn || service !== "gateway"), services));
      if (hasStandIn) return;
      if (wasPublic && !byHand.includes("gateway")) {
        warn([`${name} closes its public ports. Take its address out of DNS, or run: cell drain ${name} --undo`]);
      } else if (delegation) warn([`no other public node serves, so ${delegation.name} still leads to ${name}`]);
    });
}

/** Waits until resolvers have forgotten a public node, because the user may switch it off next. */
async function delegationAfterDrain(agent: AgentClient, isDetached: boolean): Promise<Delegation | null> {
  const delegation = await delegationOf(agent);
  if (delegation === null || isDetached) return delegation;
  await holdsWithin(2 * LEAVE_ANSWERS_MS, async () => !(await agent.delegation())?.isAwaited, { intervalMs: POLL_MS });
  return await agent.delegation();
}

/** Names the services that a drain leaves on `node`. Only the cluster's can be moved, and not a node's own. */
function stayingWarnings(node: string, staying: readonly string[], services: readonly KeptService[]): string[] {
  if (staying.length === 0) return [];
  const pinned = staying.find((one) => services.some(({ name }) => name === one));
  const advice = pinned === undefined ? "" : `. To move one: cell move ${pinned} ${node} NODE`;
  return [
    `without placement, and still on ${node}: ${nameList(staying)}. No other node stands in while it is off${advice}`,
  ];
}

/** Drains a node and returns the last progress report, or the first with `isDetached`. */
async function drain(
  agent: AgentClient,
  node: string,
  leaveData: boolean,
  isDetached: boolean,
): Promise<DrainProgress> {
  for (const { name, canary, holders } of (await agent.fleet()).services) {
    if (canary === undefined || !holders.some((holder) => holder.node === node)) continue;
    say(`${name} leaves ${node} only when its canary has ended. To end the canary now: cell rollback ${name}`);
  }
  using line = new ProgressLine();
  let last: DrainProgress = { remaining: [], byHand: [] };
  for await (last of agent.drain(leaveData)) {
    if (isDetached) break;
    if (last.remaining.length > 0) line.update(`draining ${node}: moving ${nameList(last.remaining)}`);
  }
  return last;
}
