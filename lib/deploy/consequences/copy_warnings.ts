/** Warnings for commands that leave a service with fewer copies of its data than `[cell.data]` asks for. */
import { counted } from "../../base/mod.ts";
import { dataPolicy } from "../../package/data_policy/mod.ts";
import type { DataSettings } from "../../package/mod.ts";
import type { FleetNode, KeptService } from "../../service/agent_api/mod.ts";

/** The advice for a service that depends on nodes which could not replace its owner. */
export const STAY_UP_ADVICE: string =
  "To let the owner go on alone, write `stay_up = true` below [cell.data] in cell.toml, and deploy";

/** Returns the warning for a release that drops `[cell.data]`. */
export function droppedTableWarning(service: string): string {
  return `the data of ${service} is NO LONGER COPIED or backed up, and is lost with its machine: ` +
    "the release before has [cell.data], and this one has not";
}

/** Returns the warnings after a deploy if the cluster has too few nodes for the copies of the data. */
export function fewNodesWarnings(
  { name, unfit, copies: held = [] }: KeptService,
  nodes: readonly FleetNode[],
  settings: DataSettings,
): string[] {
  const { copies, stayUp, failover } = settings;
  const hasDefaults = [stayUp, failover, settings.minCopies].every((value) => value === undefined);
  const count = Math.max(nodes.length - unfit.length, 1);
  const needed = dataPolicy(settings, { waiver: held.length < 2 ? "new" : null }).minCopies;
  const loss = dataPolicy(settings).minCopies === 1
    ? "The owner goes on alone without the other, but the loss of the owner"
    : "The loss of either";
  return [
    count < copies &&
    `${name} asks for ${copies} copies, and only ${counted(count, "node fits", "nodes fit")}` +
      `${count === 1 ? ": its data is lost with that machine" : ""}. Nodes that join get the other copies`,
    count < needed &&
    `${name} answers no write while it has fewer than ${needed} copies. See min_copies in [cell.data]`,
    nodes.length === 2 && count === 2 && copies > 1 &&
    `two nodes cannot fail over by themselves. ${loss} stops the writes of ${name} until that node returns, ` +
      `or you run: cell data takeover ${name}`,
    nodes.length === 2 && count === 2 && copies > 1 && hasDefaults &&
    `${name} depends on both nodes. ${STAY_UP_ADVICE}`,
  ].filter((line) => line !== false);
}

/** Returns a warning for each service that has at most one current copy left without the node `nodeId`. */
export function neededCopyWarnings(kept: readonly KeptService[], nodeId: string): string[] {
  return kept.flatMap(({ name, copies = [] }) => {
    const own = copies.find((copy) => copy.nodeId === nodeId && copy.isCurrent);
    const others = copies.filter((copy) => copy !== own && copy.isCurrent && copy.isLive);
    if (own === undefined || others.length > 1) return [];
    const other = others[0]?.node;
    return other === undefined
      ? `${own.node} has the only current copy of the data of ${name}, which does not run without it. See cell data ${name}`
      : `without ${own.node}, only ${other} has the data of ${name}. Unless it has stay_up or min_copies is 1, its ` +
        `writes stop until there is a second copy, or you run: cell data takeover ${name}`;
  });
}
