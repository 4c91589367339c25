import { CellError, unmetText } from "../../lib/base/mod.ts";
import { conditionsOfPackage, packageManifest } from "../../lib/project/package/mod.ts";
import type { DeployRequest, Member } from "../../lib/service/agent_api/mod.ts";
import { askNodes, unlessTooOld } from "../../lib/service/agent_client/mod.ts";
import { say } from "../terminal/stderr.ts";

/**
 * Returns the members whose machines can run a package, and prints on stderr why the others cannot. A node that does
 * not answer is included, so that the deploy reports it. Throws FAILED_PRECONDITION if no member is left.
 */
export async function ableMembers(members: readonly Member[], request: DeployRequest): Promise<Member[]> {
  const conditions = conditionsOfPackage(packageManifest(request.package), request.env);
  if (conditions.length === 0) return [...members];
  const answers = await askNodes(members, async (agent) => {
    const reason = await unlessTooOld(
      agent.unfitFor(conditions, request.env === undefined ? request.service : undefined),
    );
    return reason === undefined ? unmetText(conditions, {}) : reason;
  });
  const unfit = answers.flatMap(({ member, value }) => value ? [{ node: member.name, reason: value }] : []);
  if (unfit.length > 0 && unfit.length === members.length) {
    const lines = unfit.map(({ node, reason }) => `\n  ${node} ${reason}`).join("");
    throw new CellError("FAILED_PRECONDITION", `deploying ${request.service}: no node fits:${lines}`, {
      data: { unfit },
    });
  }
  for (const { node, reason } of unfit) say(`${node} gets no replica: it ${reason}`);
  return answers.filter(({ value }) => !value).map(({ member }) => member);
}
