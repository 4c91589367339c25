import type { Cluster } from "../../../cluster/mod.ts";
import type { BlobSource } from "../../../image/store/mod.ts";
import { distanceMs } from "../../../vivaldi/mod.ts";

/** Returns the other live nodes as sources of blobs, the nearest first. */
export function peerSources({ network }: Cluster): BlobSource[] {
  if (network === undefined) return [];
  const { remoteNodes, coordinates } = network;
  const members = remoteNodes.members().filter(({ state }) => state === "alive");
  const places = new Map(coordinates?.report().nodes.map(({ nodeId, coordinate }) => [nodeId, coordinate]));
  const own = places.get(members.find(({ isSelf }) => isSelf)?.id ?? "");
  const rttMs = (id: string): number => own && places.get(id) ? distanceMs(own, places.get(id)!) : Number.MAX_VALUE;
  return members.filter(({ isSelf }) => !isSelf).sort((a, b) => rttMs(a.id) - rttMs(b.id)).map(({ id, name }) => ({
    name,
    read: (digest, offset, signal) => remoteNodes.agentOf(id).imageBlob(digest, offset, signal),
  }));
}
