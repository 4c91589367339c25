import { NUCLEUS } from "../../host/home/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import type { RemotePeer } from "../../net/mod.ts";

/**
 * Returns the peer identity for a link that is tunneled through a call between two agents. The outer connection has
 * already authenticated the peer.
 */
export function agentPeer(cluster: string, node: string, name: string | undefined): RemotePeer {
  const nodeName = name ?? shortId(node);
  return { kind: "instance", cluster, node, nodeName, service: NUCLEUS, instance: NUCLEUS, address: "" };
}
