import { fullName, nameList } from "../../base/mod.ts";
import { type DataSettings, type PackageManifest, programSettings } from "../../package/mod.ts";
import type { KeptService, NodeExposure } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { type Context, queryAdvice, report, type Reporter } from "../model/mod.ts";

/** Reports where `stay_up` cannot keep a service up. `owners` has the node that runs it, unless it is stopped. */
export async function reportOnStayUp(
  context: Context,
  service: string,
  settings: DataSettings,
  owners: readonly string[],
): Promise<void> {
  if (!settings.stayUp) return;
  report(context, "stay-up-overridden", service, overridingNotes(service, settings));
  const nodes = await queryAdvice(context, service, "which nodes are public", context.agent.nodeExposures()) ?? [];
  report(context, "owner-not-public", service, owners.flatMap((owner) => ownerWarning(service, owner, nodes) ?? []));
}

/**
 * Reports a site that runs only on other nodes than the public one, whose data with `stay_up` it uses. `holders` are the
 * nodes that run the site. Only the node of this deploy is asked for its data, since that usually is the public one.
 */
export async function reportOnSiteOfStayUp(
  context: Reporter & { readonly agent: Pick<AgentClient, "nodeExposures" | "dataStatus"> },
  manifest: Pick<PackageManifest, "settings" | "app" | "stage">,
  { name, where, unfit }: Pick<KeptService, "name" | "where" | "unfit">,
  holders: readonly string[],
): Promise<void> {
  const { http, uses } = programSettings(manifest);
  // With `where`, the user has chosen the nodes.
  if (!http?.hosts.length || uses.length === 0 || where.length > 0 || holders.length === 0) return;
  const nodes = await queryAdvice(context, name, "which nodes are public", context.agent.nodeExposures());
  const entrance = onlyPublicNode(nodes ?? []);
  if (entrance === undefined || holders.includes(entrance) || unfit.some(({ node }) => node === entrance)) return;
  for (const used of uses.map((one) => fullName(one, manifest))) {
    const status = await queryAdvice(context, name, `who owns the data of ${used}`, context.agent.dataStatus(used));
    // Only data with `stay_up` has a `failover`.
    if (status?.node !== entrance || status.owned?.failover === undefined) continue;
    const warning =
      `${name} runs on ${nameList(holders)}, and its visitors and the data of ${used} are on ${entrance}, ` +
      `so it depends on both despite stay_up. To change that: cell move ${name} ${holders[0]} ${entrance}`;
    return report(context, "owner-not-public", name, warning);
  }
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
  const entrance = onlyPublicNode(nodes);
  if (entrance === undefined || entrance === owner) return undefined;
  return `${service} has its data on ${owner}, and visitors arrive at ${entrance}, so it depends on both despite ` +
    `stay_up. To change that: cell move ${service} ${owner} ${entrance}`;
}

function onlyPublicNode(nodes: readonly NodeExposure[]): string | undefined {
  const publicNodes = nodes.filter(({ isPublic }) => isPublic);
  return publicNodes.length === 1 ? publicNodes[0]!.node : undefined;
}
