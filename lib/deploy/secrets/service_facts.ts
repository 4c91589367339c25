import { isAbsolute } from "node:path";
import { fullName, SECOND } from "../../base/mod.ts";
import { programSettings } from "../../package/mod.ts";
import type { AppMember, SecretHolder } from "../../service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, askNodes } from "../../service/agent_client/mod.ts";
import { type AppScope, findFiles } from "../app/mod.ts";
import type { ServiceFacts } from "./choose_origin.ts";

/** Longer than an agent waits for a backup. */
const ANSWER_MS_MAX = 10 * SECOND;

/** Asks the cluster for the state, the files and the backup of each service. */
export async function serviceFacts(
  agent: AgentClient,
  { services, names: app, stage }: AppScope,
  holders: readonly SecretHolder[],
  members: readonly AppMember[],
): Promise<ServiceFacts[]> {
  const files = await findFiles(agent, holders.map(({ service }) => service));
  return await Promise.all(holders.map(async (holder) => {
    const { service, names } = holder;
    const { uses, isTcp } = programSettings(services.find((one) => one.service === service)?.config ?? {});
    return {
      service,
      names,
      uses: uses.map((used) => fullName(used, { app, stage })),
      isTcp,
      state: await stateOf(agent, service, members),
      filesOn: files.get(service) ?? [],
      backup: await backupOf(agent, holder),
    };
  }));
}

async function stateOf(
  agent: AgentClient,
  service: string,
  members: readonly AppMember[],
): Promise<ServiceFacts["state"]> {
  if ((await agent.kept(service))?.releases.length) return "deployed";
  if ((await agent.releases(service)).length > 0) return "deployed";
  if ((await agent.whereabouts(service)).deployedOn.length > 0) return "elsewhere";
  return members.some((member) => member.service === service) ? "removed" : "new";
}

/** Reads a backup. A folder may exist on another node only, so the others are asked unless this one has the backup. */
async function backupOf(agent: AgentClient, holder: SecretHolder): Promise<ServiceFacts["backup"]> {
  if (holder.backup === null) return undefined;
  const [here] = (await agent.findSecrets([holder])).backups;
  if (!isAbsolute(holder.backup) || here?.state === "read" || here?.state === "unreadable") return here;
  const others = answeringMembers(await agent.members()).filter(({ isSelf }) => !isSelf);
  const answers = await askNodes(others, (node) => node.findSecrets([{ ...holder, env: {} }]), ANSWER_MS_MAX);
  const there = answers.flatMap(({ member, value }) =>
    value?.backups.map((one) => ({ ...one, node: member.name })) ?? []
  )
    .filter(({ state }) => state !== "missing");
  return there.find(({ state }) => state !== "empty") ?? there[0] ?? here;
}
