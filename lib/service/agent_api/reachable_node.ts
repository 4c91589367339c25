import { nameList, NOT_REACHABLE, notStartedError } from "../../base/mod.ts";
import type { KeptService } from "./fleet_api.ts";

/**
 * Throws FAILED_PRECONDITION if a service without placement has no node that answers. Only its nodes have its code and
 * its secrets, so a new release would lose them.
 */
export function assertNodeAnswers({ name, isPinned, release, holders }: KeptService): void {
  const nodes = holders.filter(({ state }) => state !== "leaving");
  if (!isPinned || release === null || nodes.some(({ state }) => state !== "missing")) return;
  const names = nameList(nodes.map(({ node }) => node));
  const why = nodes.length === 0
    ? `its node has left the cluster, with its files and secrets. To start it anew without them: cell rm ${name}`
    : `its code and its secrets are only on ${names}, which ${nodes.length === 1 ? "is" : "are"} ${NOT_REACHABLE}`;
  throw notStartedError("FAILED_PRECONDITION", `changing ${name}: ${why}`);
}
