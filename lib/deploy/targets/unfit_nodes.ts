import {
  CellError,
  FORMAT_8_CONDITION,
  FORMAT_9_CONDITION,
  IMAGES_CONDITION,
  TOO_OLD_FOR_IMAGES,
  TOO_OLD_FOR_STAY_UP,
  unmetText,
} from "../../base/mod.ts";
import { conditionsOfPackage, packageManifest } from "../../package/mod.ts";
import type { DeployRequest, Member } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes, unlessTooOld } from "../../service/agent_client/mod.ts";
import { report, type Reporter } from "../model/mod.ts";

/**
 * Returns the members whose machines can run a package, and reports why the others cannot. A node that does
 * not answer is included, so that the deploy reports it. Throws FAILED_PRECONDITION if no member is left.
 */
export async function ableMembers(
  context: Reporter,
  members: readonly Member[],
  request: DeployRequest,
): Promise<Member[]> {
  const conditions = conditionsOfPackage(packageManifest(request.package), request.env);
  if (conditions.length === 0) return [...members];
  const answers = await askNodes(members, async (agent) => {
    const reason = await unlessTooOld(
      agent.unfitFor(conditions, request.env === undefined ? request.service : undefined),
    );
    // An agent of Cell 0.2.0 has no words for this condition, and would only quote it.
    if (reason && conditions.includes(FORMAT_8_CONDITION) && await agent.unfitFor([FORMAT_8_CONDITION]) !== null) {
      return conditions.includes(IMAGES_CONDITION) ? TOO_OLD_FOR_IMAGES : unmetText([FORMAT_8_CONDITION], {});
    }
    if (reason && await isTooOldForFormat9(agent, conditions)) return TOO_OLD_FOR_STAY_UP;
    return reason === undefined ? unmetText(conditions, {}) : reason;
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
  return answers.filter(({ value }) => !value).map(({ member }) => member);
}

/** Throws FAILED_PRECONDITION if the agent that is to record a release cannot read its package, although others may. */
export async function assertAgentReads(agent: AgentClient, { service, package: sha256 }: DeployRequest): Promise<void> {
  if (!await isTooOldForFormat9(agent, conditionsOfPackage(packageManifest(sha256)))) return;
  const { node } = await agent.status();
  throw new CellError("FAILED_PRECONDITION", `deploying ${service}: ${node} ${TOO_OLD_FOR_STAY_UP}`);
}

/** An agent of Cell 0.3.0 has no words for this condition, and would only quote it. */
async function isTooOldForFormat9(agent: AgentClient, conditions: readonly string[]): Promise<boolean> {
  return conditions.includes(FORMAT_9_CONDITION) && await unlessTooOld(agent.unfitFor([FORMAT_9_CONDITION])) !== null;
}
