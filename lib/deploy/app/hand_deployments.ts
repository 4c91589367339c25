/**
 * The cluster has no release history for a service that was deployed by hand. So an application's deploy first makes the running
 * code a kept release. If the deploy fails, it rolls back to that release.
 */
import { CellError } from "../../base/mod.ts";
import type { BuiltPackage } from "../../package/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { type Context, type HandDeployment, report } from "../model/mod.ts";
import { sizeOf } from "../packages/mod.ts";
import { settleSideRelease } from "../rollout/mod.ts";

/**
 * Finds a node to which a user deployed the service directly. Call it only for a service that the cluster does not
 * manage. Throws ALREADY_EXISTS if the service is installed from the registry.
 */
export async function findByHand(agent: AgentClient, service: string): Promise<HandDeployment | undefined> {
  for (const node of [undefined, ...(await agent.whereabouts(service)).deployedOn]) {
    await using connected = node === undefined ? undefined : await connectToAgent({ node });
    const other = connected ?? agent;
    const [release] = await other.releases(service);
    if (release === undefined) continue;
    if ((await other.origins()).some(({ name, origin }) => name === service && origin !== null)) {
      throw new CellError(
        "ALREADY_EXISTS",
        `${service} is installed from the registry. Give yours another [cell] name, and use that name in the cell: imports of its callers`,
      );
    }
    return { node, package: release.package };
  }
  return undefined;
}

/**
 * Puts a service that was deployed to a single node under the cluster's management. It keeps its running code, and gets
 * the replica count and placement of the new `cell.toml`.
 */
export async function keepAsItRuns(
  context: Context,
  { service, config }: BuiltPackage,
  found: HandDeployment,
): Promise<void> {
  report(context, "adopted", service, `${service} was deployed by hand: the cluster keeps it from now on`);
  await using agent = await connectToAgent({ node: found.node });
  const request = {
    service,
    package: found.package,
    mode: "deploy",
    observeMs: 0,
    ...sizeOf({}, config.cluster),
  } as const;
  await settleSideRelease({ ...context, agent }, await agent.keep(request));
}
