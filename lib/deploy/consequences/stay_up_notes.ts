import { nameList } from "../../base/mod.ts";
import type { DataSettings } from "../../project/package/mod.ts";
import type { NodeExposure } from "../../service/agent_api/mod.ts";
import { answerOrWarning } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";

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
