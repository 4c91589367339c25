/** What the loss of the only public node would take, and the way back once it has happened. */
import { nameList, NOT_REACHABLE, ONLY_IF_GONE, shellText } from "../../base/mod.ts";
import { isPublicNode, type MemberNode } from "../../fleet/mod.ts";
import { shortNodeId } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** A member, as far as these findings need it. */
export type LossNode = Pick<MemberNode, "id" | "name" | "isLive" | "labels"> & { readonly isDrained: boolean };

/** One node's view of the cluster. */
export interface LossFacts {
  readonly self: LossNode;
  /** All members, this node included. */
  readonly nodes: readonly LossNode[];
  /** The node id of each authority; null for a recovery key. */
  readonly authorities: readonly (string | null)[];
  /** The place of the cluster's backup, if it has one. */
  readonly place: string | undefined;
  /** Whether a node was removed, and no gateway is left for hosts whose certificates this node keeps. */
  readonly hasOrphanedHosts: boolean;
  isService(name: string): boolean;
}

/** Reports that no public node is left, or that nothing could replace the only one. */
export function publicNodeFindings(facts: LossFacts): KnownFinding[] {
  const { self, nodes, authorities, place } = facts;
  const publicNodes = nodes.filter(isPublicNode);
  if (!publicNodes.some(({ isLive }) => isLive)) return lossFindings(facts, publicNodes);
  const isAlone = publicNodes.length === 1 && publicNodes[0]!.id === self.id;
  // A recovery key needs another node, through which the new one joins.
  const usable = authorities.filter((id) => id !== null || nodes.length > 1);
  const isOnlyAuthority = usable.length > 0 && usable.every((id) => id === self.id);
  if (!isAlone || !isOnlyAuthority || place !== undefined) return [];
  const other = nodes.find(({ id, isLive }) => isLive && id !== self.id);
  const text = `${self.name} is the only public node and the only authority, and has no backup, so nothing could ` +
    "replace it. Back the cluster up: cell backup --to PLACE" +
    (other === undefined ? "" : `. Or add an authority: cell members promote ${shellText(other.name)}`);
  return [{ code: "public-node-irreplaceable", text }];
}

function lossFindings(facts: LossFacts, lost: readonly LossNode[]): KnownFinding[] {
  // A drained node is away on purpose, which `node-drained` reports.
  if (lost.length === 0 ? !facts.hasOrphanedHosts : lost.every(({ isDrained }) => isDrained)) return [];
  const names = lost.map(({ name }) => name);
  const cause = lost.length === 0
    ? "the sites are offline. To bring them back"
    : `${nameList(names)} ${lost.length === 1 ? "is" : "are"} ${NOT_REACHABLE}. ${ONLY_IF_GONE}`;
  const text = `no public node is left: ${cause}, ${wayBack(facts, lost)}`;
  return [{ code: "no-public-node", service: "gateway", text, causedBy: names }];
}

function wayBack({ self, nodes, authorities, place, isService }: LossFacts, lost: readonly LossNode[]): string {
  const left = nodes.filter((node) => authorities.includes(node.id) && !isPublicNode(node));
  const authority = left.find(({ isLive }) => isLive);
  const join = `--join USER@${(authority ?? self).name}`;
  if (authority !== undefined || authorities.includes(null)) {
    const takeovers = lost.map(({ id, name }) => {
      const isAmbiguous = isService(name) || nodes.some((other) => other.name === name && other.id !== id);
      return `. Then take over what waits for ${name}: cell data takeover ${isAmbiguous ? shortNodeId(id) : name}`;
    });
    const key = authority === undefined ? " --recovery FILE" : "";
    return `set up a new machine: cell setup root@NEW --public ${join}${key}${takeovers.join("")}`;
  }
  if (left.length > 0) return `first start the authority ${left[0]!.name}, through which a new machine joins`;
  if (place === undefined) {
    return "restore a file of cell backup --keys, or build a new cluster: no other authority and no backup exists. " +
      "See cell help guide replacing-a-machine";
  }
  const credentials = place.startsWith("s3://") ? " --env-file FILE" : "";
  return `restore a new machine: cell setup root@NEW --restore ${shellText(place)}${credentials}. ` +
    `Then lead the others to its address: cell setup root@NEW ${join}`;
}
