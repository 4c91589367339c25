/** The warnings that `cell join` and `cell setup --join` print, because the new node gets copies of the services' data. */
import { SECOND } from "../base/mod.ts";
import type { Member } from "../service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, answerOrWarning, askNodes } from "../service/agent_client/mod.ts";
import { nodeMachines } from "./packages/mod.ts";
import { STAY_UP_ADVICE } from "./consequences/mod.ts";
import { mixedMachinesWarning } from "./planner/mod.ts";

/** The maximum wait for a node's list of the data that it owns. The join has succeeded by then. */
const OWNED_DATA_MS_MAX = 3 * SECOND;

/** Warns of services that now depend on nodes that could not replace their owner, and of databases on unlike machines. */
export async function joinWarnings(agent: AgentClient): Promise<string[]> {
  const members = await agent.members();
  const answers = await askNodes(answeringMembers(members), (node) => node.ownedData(), OWNED_DATA_MS_MAX);
  const warnings: string[] = [];
  for (const { member: owner, value = [] } of answers) {
    for (const { service, lacksStayUp, server } of value) {
      if (lacksStayUp) warnings.push(dependenceWarning(service, owner, members));
      if (server !== undefined) warnings.push(...await machineWarnings(agent, service, server.hasImage));
    }
  }
  return warnings;
}

function dependenceWarning(service: string, owner: Member, members: readonly Member[]): string {
  const others = members.filter((member) => member !== owner).map(({ name }) => name);
  const absence = others.length === 1 ? `${others[0]} is` : "most other nodes are";
  return `${service} on ${owner.name} gets copies of its data, and then stops while ${absence} off. ${STAY_UP_ADVICE}`;
}

async function machineWarnings(agent: AgentClient, service: string, hasImage: boolean): Promise<string[]> {
  const warnings: string[] = [];
  const machines = await answerOrWarning(
    `which machines may run ${service}`,
    nodeMachines(agent, { service, target: { kind: "cluster" }, where: undefined }, {}),
    (line) => warnings.push(line),
  );
  const text = mixedMachinesWarning(machines?.filter(({ source }) => source === "node") ?? [], hasImage);
  return text === undefined ? warnings : [`${service}: ${text}`];
}
