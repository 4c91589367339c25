/** The steps with which commands provide a store automatically for a service with `[cell.data]`. */
import { CellError, MS, pollWithin, SECOND } from "../../base/mod.ts";
import type { Member as Node } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { isAlone } from "../identity/mod.ts";
import type { MemberStatus } from "../role_api.ts";
import { isAutomaticOn } from "./automatic_members.ts";
import { nextChange, nodeOf, storeNodesOf } from "./automatic_plan.ts";
import { assertAuthority, AUTOMATIC } from "./bootstrap_store.ts";
import { bootstrapNode } from "./choose_bootstrap_node.ts";
import { settleStore } from "./deploy_hooks.ts";
import { isBlank, MemberSurvey } from "./member_survey.ts";

const POLL_MS = 200 * MS;
/** How long a command waits for a member to start, and for the members to change. */
const WAIT_MS_MAX = 30 * SECOND;

/**
 * Founds a store that manages its own membership, unless the cluster already has a store. `deploy` starts the first
 * member. Returns the name of that member's node. Throws FAILED_PRECONDITION if an empty store could hide an earlier
 * store.
 */
export async function foundAutomaticStore(
  agent: AgentClient,
  service: string,
  deploy: (node: Node, env: Record<string, string>) => Promise<void>,
): Promise<string | undefined> {
  await using survey = new MemberSurvey(service);
  const { absence, deployedOn, filesOn, hasFilesHere } = await agent.whereabouts(service);
  if (absence !== null) return undefined;
  const reports = await survey.ask();
  if (survey.silent > 0 || !reports.every(isBlank)) return undefined;
  const nodes = await agent.members();
  const self = nodes.find(({ isSelf }) => isSelf)!;
  const first = await isAlone() ? self : bootstrapNode(nodes);
  // Deploy the store only if none of its members runs. Any members that run at this point have no data, and are left
  // over from an interrupted deploy.
  if (reports.length === 0) {
    if (deployedOn.length > 0 || (await agent.status()).services.some(({ name }) => name === service)) return undefined;
    const earlier = hasFilesHere ? self.name : filesOn[0];
    if (earlier !== undefined) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `founding the cluster's store: ${earlier} has the files of an earlier one. Start that there: cell deploy ${service}`,
      );
    }
    if (first?.state !== "alive") await assertAuthority();
    await deploy(first ?? self, { [AUTOMATIC]: "true" });
    for await (const started of survey.askFor(WAIT_MS_MAX)) if (started.length > 0) break;
  }
  await settleStore(service, 1);
  return (first ?? self).name;
}

/** Returns a store's members once its automatic membership changes are done, or after `WAIT_MS_MAX`. */
export async function settledMembers(
  agent: AgentClient,
  service: string,
  list: () => Promise<MemberStatus[]>,
): Promise<MemberStatus[]> {
  return await pollWithin(WAIT_MS_MAX, list, async (members) => {
    const leader = members.find(({ role }) => role === "leader") ?? members[0]!;
    const nodes = storeNodesOf(await agent.fleet(), await agent.members(), leader.member);
    const isLearning = members.some(({ role }) => role === "learner");
    if (!isLearning && nextChange(members, nodes, () => 0) === undefined) return true;
    const hosts = members.flatMap(({ member, is_reachable }) => is_reachable ? nodeOf(member, nodes)?.id ?? [] : []);
    // If a node refuses the query because this node may not manage it, assume that its store member does not manage
    // membership automatically.
    const answers = await Promise.all(hosts.map((node) => isAutomaticOn(node, service).catch(() => false)));
    return answers.includes(false);
  }, { intervalMs: POLL_MS });
}
