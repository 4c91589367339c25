import { sandboxOfProcess, serviceOfProcess } from "../../host/home/mod.ts";
import type { LocalPeer, Peer } from "../../net/mod.ts";
import type { ProcessOrigin } from "../../rpc/mod.ts";
import { effectiveUserId, hasPeerEnded, isMarkedAsSandboxed } from "../../host/sys/mod.ts";
import { askAgentAbout } from "./peer_pid_lookup.ts";

const origins = new WeakMap<LocalPeer, ProcessOrigin>();

/**
 * The origin of the process at the other end of a connection, by the kernel's word. A worker with a pid namespace of its own
 * sees no other process, and asks the agent. Undefined while that does not answer.
 */
export function originOf(peer: LocalPeer): ProcessOrigin | undefined {
  const origin = origins.get(peer) ??
    (isInOtherNamespace(peer) ? askAgentAbout(peer) : withAgent(peer, inspectPeer(peer)));
  if (origin !== undefined) origins.set(peer, origin);
  return origin;
}

/** Looks at the peer of a connection that was just accepted. Later its pid may be another process's. */
export function noteOrigin(peer: Peer): void {
  if (peer.kind === "process" && !isInOtherNamespace(peer)) originOf(peer);
}

/** Whether the peer is a sandboxed worker of this machine, or a process that one has started. */
export function isSandboxed(peer: Peer): boolean {
  return peer.kind === "process" && (originOf(peer)?.isSandboxed ?? true);
}

/** A sandbox hides `data/`, which has the names of stopped services. The agent knows the daemons that those have left. */
function withAgent(peer: LocalPeer, seen: ProcessOrigin): ProcessOrigin {
  if (!isMarkedAsSandboxed()) return seen;
  let service: string | undefined;
  return { ...seen, service: () => service ??= seen.service() ?? askAgentAbout(peer)?.service() };
}

function isInOtherNamespace({ pid }: LocalPeer): boolean {
  return pid === 0 && isMarkedAsSandboxed();
}

function inspectPeer({ pid, uid, descriptor }: LocalPeer): ProcessOrigin {
  // Workers run as the agent's user, and in sight of the agent.
  const mayBeSandboxed = pid !== 0 && uid === effectiveUserId();
  const sandbox = mayBeSandboxed ? sandboxOfProcess(pid) : undefined;
  // Asked after /proc was read: a peer that still lives is the process that was looked at.
  if (mayBeSandboxed && descriptor !== undefined && hasPeerEnded(descriptor)) {
    return { pid, isSandboxed: true, service: () => undefined };
  }
  if (sandbox !== undefined) return { pid, isSandboxed: true, service: () => sandbox.service };
  let found: { readonly service: string | undefined } | undefined;
  return { pid, isSandboxed: false, service: () => (found ??= { service: serviceOrNobody(pid) }).service };
}

function serviceOrNobody(pid: number): string | undefined {
  try {
    return serviceOfProcess(pid);
  } catch {
    // A home that cannot be looked at must not fail a handler that asks who calls.
    return undefined;
  }
}
