import { CellError, UsageError } from "../../lib/base/mod.ts";
import { attribute, settleKept, settleStoreMembers, upText } from "../../lib/deploy/rollout/mod.ts";
import { findMember, isIdOf, type KeptService, type Member } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, requireKept } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { untilCopyFails } from "./copy_failure.ts";
import { printJson } from "../terminal/stdout.ts";

type Node = Pick<Member, "id" | "name">;

/** `cell move` */
export function command(program: Program): AnyCommand {
  return createCommand("move", {
    description: "Move the instances of a service from one node to another, with its settings and secrets. " +
      "The old instances end when the new ones answer. An exactly-one service, or one with data, pauses.",
    examples: [
      ["cell move hello pi vps", "from pi to vps"],
      ["cell move notes pi vps --leave-data", "its files stay on pi"],
    ],
    notes: "Files in data/ travel only with [cell.data]. Otherwise the service uses those\n" +
      "that the target has, if any. To empty a whole node: `cell drain`.",
  })
    .argument("<service>", "a deployed service", parseDeployedName)
    .argument("<from>", "the node that runs it: its name or id")
    .argument("<to>", "the node that shall run it")
    .option("--leave-data", "move although it has files in data/; they stay behind")
    .option("-d, --detach", "do not wait until it is done")
    .option("--json", "print { service, from, to }")
    .action(async (service, fromNode, toNode, { leaveData, detach, json }) => {
      await using agent = await connectToAgent();
      const before = await requireKept(agent, service);
      const members = await agent.members();
      // Look for the source node among the service's missing nodes first. The member list may lack a node that has been
      // down for long, or may have a new node with the same name.
      const missing = before.holders.find(({ node, nodeId, state }) =>
        state === "missing" && (node === fromNode || isIdOf(fromNode, nodeId))
      );
      const from = missing === undefined ? findMember(members, fromNode) : { id: missing.nodeId, name: missing.node };
      const to = findMember(members, toNode);
      if (from.id === to.id) {
        throw new UsageError(`moving ${service} from ${from.name} to ${to.name}: that is one node`);
      }
      await agent.move(service, from.id, to.id, leaveData === true);
      await attribute(printingContext(agent), { service });
      if (detach) say(`${service}: moving from ${from.name} to ${to.name}`);
      else await follow(program, agent, before, from, to);
      if (json) await printJson({ service, from: from.name, to: to.name });
    });
}

/** Waits until a move is done, and says where the service's files are. */
async function follow(program: Program, agent: AgentClient, before: KeptService, from: Node, to: Node): Promise<void> {
  const { name: service, holders, copies } = before;
  // The move has just queried the source node, so that node's report of its files is up to date.
  const nodeStatuses = (await agent.kept(service))?.holders ?? [];
  const context = printingContext(agent);
  const moved = await (copies === undefined ? settleKept(context, service) : settleCopied(agent, service, to.name));
  if (copies !== undefined && !moved.holders.some(({ nodeId, wanted }) => nodeId === to.id && wanted > 0)) {
    throw new CellError(
      "UNAVAILABLE",
      `moving ${service}: ${to.name} has not taken it over yet. See cell data ${service}`,
    );
  }
  say(`${service} has moved from ${from.name} to ${to.name}: ${upText(moved)}`);
  if (copies !== undefined) {
    const { openStore } = await import("../store/kv/open_store.ts");
    return await settleStoreMembers(context, () => openStore(program));
  }
  if ([...holders, ...nodeStatuses].some(({ nodeId, hasData }) => nodeId === from.id && hasData)) {
    say(`its files stay on ${from.name}, in data/${service}`);
  }
}

/** Follows the move of a service with `[cell.data]`. Throws UNAVAILABLE if the target cannot take the data. */
async function settleCopied(agent: AgentClient, service: string, target: string): Promise<KeptService> {
  const settled = new AbortController();
  const failure = untilCopyFails(service, target, settled.signal).then((reason): never => {
    throw new CellError(
      "UNAVAILABLE",
      `moving ${service}: its data cannot be copied to ${target}: ${reason}\n` +
        `It keeps running where it is, and moves once the copy succeeds. See cell data ${service}`,
    );
  });
  return await Promise.race([settleKept(printingContext(agent), service), failure]).finally(() => settled.abort());
}
