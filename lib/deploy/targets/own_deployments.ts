import { CellError, nameList } from "../../base/mod.ts";
import type { KeptService } from "../../service/agent_api/mod.ts";
import { type Context, type Prepared, report } from "../model/mod.ts";

/**
 * Checks the first release with a placement, which replaces whatever nodes have as their own under its name. Throws
 * ALREADY_EXISTS if a service could lose the settings that it has on another node, or an application its way back.
 */
export async function checkOwnDeployments(
  context: Context,
  { source, built: { service }, isInApp }: Prepared,
  kept: KeptService | null,
): Promise<void> {
  const { agent } = context;
  const isHere = (await agent.releases(service)).length > 0;
  const deployedOn = kept?.byHand ?? (await agent.whereabouts(service)).deployedOn;
  if (!isHere && deployedOn.length === 0) return;
  const { node } = await agent.status();
  const others = deployedOn.filter((name) => name !== node);
  if (typeof source !== "string") {
    // The agent refuses a role that only other nodes have.
    if (!isHere || others.length === 0) return;
    const text = `${service} loses the options and secrets that it has only on ${nameList(others)}`;
    return report(context, "settings-lost", service, `${text}. The cluster gets those of ${node}`);
  }
  if (others.length === 0 && !(isHere && isInApp)) return;
  const isInstalled = (await agent.origins()).some(({ name, origin }) => name === service && origin !== null);
  throw new CellError(
    "ALREADY_EXISTS",
    isInstalled
      ? `${service} is installed from the registry. Give yours another [cell] name, and use that name in the cell: imports of its callers`
      : `${service} on ${nameList([...isHere ? [node] : [], ...others])} does not belong to the cluster, so nothing ` +
        "was changed. The cluster adopts it once all nodes are upgraded, unless cell health --all names an obstacle. " +
        "If it is installed from the registry, give yours another name",
  );
}
