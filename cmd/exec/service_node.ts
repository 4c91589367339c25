import { CellError, didYouMean, toCellError, UsageError } from "../../lib/base/mod.ts";
import { findMember } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, connectToOwner, keptNames } from "../../lib/service/agent_client/mod.ts";

/**
 * Connects to the agent of the node that has a service, or that owns its data. Throws UsageError if several nodes have
 * separate files and `on` selects none, and FAILED_PRECONDITION if `on` is not the owner.
 */
export async function connectToServiceNode(service: string, on: string | undefined): Promise<AgentClient> {
  await using own = await connectToAgent();
  const kept = await own.kept(service);
  const here = (await own.status()).services.map(({ name }) => name);
  const isPlaced = kept !== null && !kept.isPinned;
  if (!isPlaced && (on !== undefined || here.includes(service))) return await connectToAgent({ node: on });
  if (kept === null) {
    const { deployedOn, absence } = await own.whereabouts(service);
    if (deployedOn.length > 0) return await connectToAgent({ node: onlyOne(service, deployedOn) });
    if (absence !== null) throw new CellError("UNAVAILABLE", absence);
    const near = didYouMean(service, new Set([...here, ...await keptNames(own)]));
    throw new CellError("NOT_FOUND", `no service named ${service} is deployed.${near}`);
  }
  if (await isCopied(own, service)) {
    const asked = on === undefined ? undefined : findMember(await own.members(), on).name;
    const owner = await connectToOwner(service);
    const { node } = await owner.status();
    if (node === (asked ?? node)) return owner;
    await owner.close();
    throw new CellError("FAILED_PRECONDITION", `${node} owns the data of ${service}, not ${asked}. Leave out --on`);
  }
  const holders = kept.holders.filter(({ release }) => release !== null);
  const node = on ?? onlyOne(service, holders.filter(({ hasData }) => hasData).map(({ node }) => node)) ??
    holders.filter(({ state }) => state !== "missing").toSorted((one, other) => other.up - one.up)[0]?.nodeId;
  if (node === undefined) {
    throw new CellError("UNAVAILABLE", `no node that is reachable from here has ${service} now. See cell health --all`);
  }
  return await connectToAgent({ node });
}

async function isCopied(agent: AgentClient, service: string): Promise<boolean> {
  try {
    return !(await agent.dataStatus(service)).isUncopied;
  } catch (error) {
    const { code } = toCellError(error);
    if (code === "NOT_FOUND") return false;
    // This node cannot read its own copy, as on a disk that hangs. Another node may own the data all the same.
    if (code === "FAILED_PRECONDITION") return true;
    throw error;
  }
}

function onlyOne(service: string, nodes: readonly string[]): string | undefined {
  if (nodes.length <= 1) return nodes[0];
  throw new UsageError(`${service} has its own folder on each of ${nodes.toSorted().join(", ")}. Choose one with --on`);
}
