import { CellError } from "../../base/mod.ts";
import type { ClusterMember, StreamTarget } from "../gossip/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import { closeQuicLinksOf } from "../../net/quic/mod.ts";
import { memberSummary } from "../service_discovery/mod.ts";
import type { NetworkContext } from "./network_context.ts";

/**
 * Handles a member's change. Closes the connections to a node that has gone or moved, so calls need not wait for a
 * timeout. Notifies only the watchers of that node's services, since members change constantly in a large cluster.
 */
export function onMember(context: NetworkContext, member: ClusterMember): void {
  const { id, state, isSelf, record } = member;
  const { changes } = context.options;
  if (context.gossip === undefined) changes.notify();
  else changes.notifyEach(context.gossip.catalog.servicesOf(id));
  context.reverseTunnels?.checkSoon();
  if (isSelf) return;
  context.coordinates?.onMember(member);
  context.known.see(memberSummary(member, 0), record);
  if (state !== "failed" && state !== "left") return context.peers.dropMoved(id);
  context.peers.drop(id, gone(record.name, state));
  context.transports.forget(id);
}

/** Reconnects to an agent that has just started, without waiting for the exchange of state. */
export function onHello(context: NetworkContext, sender: StreamTarget): void {
  context.peers.redial(sender);
  if (context.reverseTunnels?.isBehindRouter) context.reverseTunnels.checkSoon(0);
}

/**
 * Makes the agent and all local callers reconnect to a member, after this node's NAT router has dropped their
 * connections.
 */
export function onRemapped(context: NetworkContext, node: string): void {
  if (context.gossip?.member(node) === undefined) return;
  context.peers.doubt(node);
  context.remoteNodes.noteRemapping(node);
  // Notify all watchers, because the member may also be the relay to other nodes.
  context.options.changes.notify();
}

/** Closes all connections to a node that was removed or ousted, and forgets it. `why` ends the logged sentence. */
export function shutOut(context: NetworkContext, node: string, why: string): void {
  const { log, changes } = context.options;
  const error = new CellError("UNAUTHENTICATED", `node ${shortId(node)} ${why}`);
  log(error.message);
  closeQuicLinksOf(node);
  context.links.closeWhere((peer) => peer.node === node, error);
  context.listener?.closeConnectionsOf(node, error);
  context.peers.drop(node, error);
  const address = context.known.forget(node);
  if (address !== undefined) context.gossip?.forgetContact(address);
  context.transports.forget(node);
  context.coordinates?.forget(node);
  context.renewed.notify();
  changes.notify();
}

function gone(name: string, state: "failed" | "left"): CellError {
  const why = state === "failed" ? "has failed: it does not answer the others any more" : "has left the cluster";
  return new CellError("UNAVAILABLE", `node ${name} ${why}`, { retryable: true });
}
