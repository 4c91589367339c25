import { nameList, SECOND } from "../../base/mod.ts";
import type { DataSettings } from "../../package/mod.ts";
import type { Member, NodeExposure } from "../../service/agent_api/mod.ts";
import { answeringMembers, answerOrWarning, askNodes } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { STAY_UP_ADVICE } from "./copy_warnings.ts";

/** The maximum wait for a node's list of the data that it owns. The join has succeeded by then. */
const OWNED_DATA_MS_MAX = 3 * SECOND;

/** Reports where `stay_up` cannot keep a service up. `owners` has the node that runs it, unless it is stopped. */
export async function reportOnStayUp(
  context: Context,
  service: string,
  settings: DataSettings,
  owners: readonly string[],
): Promise<void> {
  if (!settings.stayUp) return;
  report(context, "stay-up-overridden", service, overridingNotes(service, settings));
  const nodes = await answerOrWarning(
    "which nodes are public",
    context.agent.nodeExposures(),
    (line) => report(context, "advice-unavailable", service, line),
  );
  report(
    context,
    "owner-not-public",
    service,
    owners.flatMap((owner) => ownerWarning(service, owner, nodes ?? []) ?? []),
  );
}

/** Returns a note for each key that wins over `stay_up`. */
export function overridingNotes(service: string, { failover, minCopies }: DataSettings): string[] {
  const keys = [
    ...failover === undefined ? [] : [`failover = "${failover}"`],
    ...minCopies === undefined ? [] : [`min_copies = ${minCopies}`],
  ];
  return keys.length === 0 ? [] : [`${service}: ${nameList(keys)} ${keys.length === 1 ? "wins" : "win"} over stay_up`];
}

/** Returns a warning if visitors arrive at one node, and the data is on another. */
export function ownerWarning(service: string, owner: string, nodes: readonly NodeExposure[]): string | undefined {
  const [entrance, ...others] = nodes.filter(({ isPublic }) => isPublic).map(({ node }) => node);
  if (entrance === undefined || others.length > 0 || entrance === owner) return undefined;
  return `${service} has its data on ${owner}, and visitors arrive at ${entrance}, so it depends on both despite ` +
    `stay_up. To change that: cell move ${service} ${owner} ${entrance}`;
}

/** Returns a warning for each service that depends, after a join, on nodes that could not replace its owner. */
export async function dependenceWarnings(members: readonly Member[]): Promise<string[]> {
  const answers = await askNodes(answeringMembers(members), (agent) => agent.ownedData(), OWNED_DATA_MS_MAX);
  return answers.flatMap(({ member: owner, value = [] }) => {
    const others = members.filter((member) => member !== owner).map(({ name }) => name);
    const absence = others.length === 1 ? `${others[0]} is` : "most other nodes are";
    return value.filter(({ lacksStayUp }) => lacksStayUp).map(({ service }) =>
      `${service} on ${owner.name} gets copies of its data, and then stops while ${absence} off. ${STAY_UP_ADVICE}`
    );
  });
}
