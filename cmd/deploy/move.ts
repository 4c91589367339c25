import { findMember, isIdOf } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../cli/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { UsageError } from "../cli/usage_error.ts";
import { requireKept } from "./kept/fleet_queries.ts";
import { settleKept } from "./kept/follow_rollout.ts";
import { upText } from "./kept/status_text.ts";

/** `cell move` */
export function command(): AnyCommand {
  return createCommand("move", {
    description: "Move the replicas of a kept service from one node to another, with its settings and secrets. " +
      "The old instances end when the new ones answer: no call fails.",
    examples: [
      ["cell move hello pi vps", "from pi to vps"],
      ["cell move notes pi vps --leave-data", "its files stay on pi"],
    ],
    notes: "Files in data/ never travel: the service uses those that the target has, if any.\n" +
      "To empty a whole node: `cell drain`.",
  })
    .argument("<service>", "a kept service", parseDeployedName)
    .argument("<from>", "the node that runs it: its name or id")
    .argument("<to>", "the node that shall run it")
    .option("--leave-data", "move although it has files in data/; they stay behind")
    .option("-d, --detach", "do not wait until it is done")
    .action(async (service, fromNode, toNode, { leaveData, detach }) => {
      await using agent = await connectToAgent();
      const { holders } = await requireKept(agent, service);
      const members = await agent.members();
      // The members may lack a node that has long been away, or have a new node of its name.
      const missing = holders.find(({ node, nodeId, state }) =>
        state === "missing" && (node === fromNode || isIdOf(fromNode, nodeId))
      );
      const from = missing === undefined ? findMember(members, fromNode) : { id: missing.nodeId, name: missing.node };
      const to = findMember(members, toNode);
      if (from.id === to.id) {
        throw new UsageError(`moving ${service} from ${from.name} to ${to.name}: that is one node`);
      }
      await agent.move(service, from.id, to.id, leaveData === true);
      // The move has asked the source, so its word on data is fresh now.
      const nodeStatuses = (await agent.kept(service))?.holders ?? [];
      if (detach) return say(`${service}: moving from ${from.name} to ${to.name}`);
      say(`${service} has moved from ${from.name} to ${to.name}: ${upText(await settleKept(agent, service))}`);
      if ([...holders, ...nodeStatuses].some(({ nodeId, hasData }) => nodeId === from.id && hasData)) {
        say(`its files stay on ${from.name}, in data/${service}`);
      }
    });
}
