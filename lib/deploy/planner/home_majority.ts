import { nameList } from "../../base/mod.ts";
import { dataPolicy } from "../../package/data_policy/mod.ts";
import { type DataSettings, dataSettings } from "../../package/mod.ts";
import type { NodeExposure } from "../../service/agent_api/mod.ts";
import { type Context, queryAdvice, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Warns of each service whose data would fail over to nodes that no visitor reaches, when one router goes offline. */
export async function checkHomeMajority(context: Context, { packages }: Draft): Promise<void> {
  const services = packages.filter(({ config }) => failsOver(dataSettings(config))).map(({ service }) => service);
  if (services.length === 0) return;
  const nodes = await queryAdvice(context, undefined, "which nodes are behind a router", context.agent.nodeExposures());
  const text = homeMajorityWarning(services, nodes ?? []);
  if (text !== undefined) report(context, "majority-behind-router", services[1] ? undefined : services[0], text);
}

/** Returns the warning if most nodes are behind one router, and all public nodes are outside. */
export function homeMajorityWarning(services: readonly string[], nodes: readonly NodeExposure[]): string | undefined {
  const inside = Map.groupBy(nodes.filter(({ router }) => router !== null), ({ router }) => router).values()
    .find((group) => 2 * group.length > nodes.length);
  const publicNodes = nodes.filter(({ isPublic }) => isPublic);
  if (inside === undefined || publicNodes.length === 0 || inside.some(({ isPublic }) => isPublic)) return undefined;
  const [home, outside] = [inside, publicNodes].map((group) => nameList(group.map(({ node }) => node).sort()));
  return `${nameList(services)}: the majority of the nodes (${home}) is behind one router, and visitors arrive at ` +
    `${outside}. While that router is offline, the data is served only where no visitor reaches it. To go on ` +
    "without the router, keep the data on a public node (cell data shows the owner, cell move changes it). If you " +
    "accept a takeover by hand when that node is lost, write `stay_up = true` below [cell.data] in cell.toml. To have " +
    "manual failover on any node, write instead:\n" +
    '  failover = "manual"\n  min_copies = 1';
}

function failsOver(data: DataSettings | undefined): boolean {
  return data !== undefined && dataPolicy(data, { futileFailover: "only public node" }).reservedFor === undefined;
}
