import { CellError } from "../../base/mod.ts";
import { conditionsOfPackage, type PackageManifest, packageManifest, versionNeeds } from "../../package/mod.ts";
import type { DeployRequest, Member } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes } from "../../service/agent_client/mod.ts";
import { report, type Reporter } from "../model/mod.ts";

/** Reports why members cannot run a package. Throws FAILED_PRECONDITION if all of them say so. */
export async function assertSomeFit(
  context: Reporter,
  members: readonly Member[],
  request: DeployRequest,
): Promise<void> {
  const manifest = packageManifest(request.package);
  const conditions = conditionsOfPackage(manifest, request.env);
  if (conditions.length === 0) return;
  const answers = await askNodes(members, async (agent) => {
    const reason = await agent.unfitFor(conditions, request.env === undefined ? request.service : undefined);
    // An older agent has no words for a later version's condition, and would only quote it.
    return reason && (await versionRefusal(agent, manifest, request.env) ?? reason);
  });
  const unfit = answers.flatMap(({ member, value }) => value ? [{ node: member.name, reason: value }] : []);
  if (unfit.length > 0 && unfit.length === members.length) {
    const lines = unfit.map(({ node, reason }) => `\n  ${node} ${reason}`).join("");
    throw new CellError("FAILED_PRECONDITION", `deploying ${request.service}: no node fits:${lines}`, {
      data: { unfit },
    });
  }
  for (const { node, reason } of unfit) {
    report(context, "node-unfit", request.service, `${node} gets no replica: it ${reason}`);
  }
}

/** Throws FAILED_PRECONDITION if the agent that is to run or record a release is too old for its package. */
export async function assertAgentReads(
  agent: AgentClient,
  { service, package: sha256, env }: DeployRequest,
): Promise<void> {
  const refusal = await versionRefusal(agent, packageManifest(sha256), env);
  if (refusal === undefined) return;
  const { node } = await agent.status();
  throw new CellError("FAILED_PRECONDITION", `deploying ${service}: ${node} ${refusal}`);
}

/** Names the keys of a package for which an agent is too old; undefined if there are none. */
async function versionRefusal(
  agent: AgentClient,
  manifest: PackageManifest,
  env: DeployRequest["env"],
): Promise<string | undefined> {
  for (const { condition, refusal } of versionNeeds(manifest, env)) {
    if (await agent.unfitFor([condition]) !== null) return refusal;
  }
  return undefined;
}
