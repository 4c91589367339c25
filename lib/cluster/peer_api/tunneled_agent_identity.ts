import { NUCLEUS } from "../../host/home/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import type { RemotePeer } from "../../net/mod.ts";

/** The other end of a link through a call between two agents. The connection that carries the call has authenticated it. */
export function agentPeer(cluster: string, node: string, name: string | undefined): RemotePeer {
  const nodeName = name ?? shortId(node);
  return { kind: "instance", cluster, node, nodeName, service: NUCLEUS, instance: NUCLEUS, address: "" };
}
