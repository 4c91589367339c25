import { type CellError, notStartedError, orElse, withReason } from "../../base/mod.ts";
import { sandboxOfProcess, serviceOfProcess } from "../../host/home/mod.ts";
import type { LocalPeer, Peer } from "../../net/mod.ts";
import type { ProcessOrigin } from "../../rpc/mod.ts";
import { effectiveUserId, hasPeerEnded, isMarkedAsSandboxed } from "../../host/sys/mod.ts";
import { askAgentAbout } from "./peer_pid_lookup.ts";

const origins = new WeakMap<LocalPeer, ProcessOrigin>();

/**
 * Identifies the process at the other end of a connection through the kernel. A worker in its own pid namespace sees no
 * other process, and asks the agent. Returns undefined while the agent does not answer.
 */
export function originOf(peer: LocalPeer): ProcessOrigin | undefined {
  const origin = origins.get(peer) ??
    (isInOtherNamespace(peer) ? askAgentAbout(peer) : withAgent(peer, inspectPeer(peer)));
  if (origin !== undefined) origins.set(peer, origin);
  return origin;
}

/**
 * The error for a call that `called` cannot judge without the agent. Its reason makes the caller wait and call again,
 * since the agent may only be restarting or busy.
 */
export function unidentifiedError(called: string, why: string): CellError {
  const message = `calling ${called}: ${why}. No agent answers: start it with cell up.`;
  return withReason(notStartedError("UNAVAILABLE", message), { kind: "unidentified" });
}

/** Identifies the peer of a newly accepted connection right away, before its pid can be reused. */
export function noteOrigin(peer: Peer): void {
  if (peer.kind === "process" && !isInOtherNamespace(peer)) originOf(peer);
}

/** Whether the peer is a sandboxed worker of this machine, or a process that one has started. */
export function isSandboxed(peer: Peer): boolean {
  return peer.kind === "process" && (originOf(peer)?.isSandboxed ?? true);
}

/**
 * Inside a sandbox, asks the agent if `seen` cannot name the peer's service. The peer may be a daemon left by a stopped
 * service, whose name is recorded only in `data/`, which the sandbox hides.
 */
function withAgent(peer: LocalPeer, seen: ProcessOrigin): ProcessOrigin {
  if (!isMarkedAsSandboxed()) return seen;
  let service: string | undefined;
  return { ...seen, service: () => service ??= seen.service() ?? askAgentAbout(peer)?.service() };
}

function isInOtherNamespace({ pid }: LocalPeer): boolean {
  return pid === 0 && isMarkedAsSandboxed();
}

function inspectPeer({ pid, uid, descriptor }: LocalPeer): ProcessOrigin {
  // Only a visible process of the same user can be a sandboxed worker: workers run as the agent's user, within its pid
  // namespace.
  const mayBeSandboxed = pid !== 0 && uid === effectiveUserId();
  const sandbox = mayBeSandboxed ? sandboxOfProcess(pid) : undefined;
  // Check after reading /proc: if the peer is still alive, its pid was not reused.
  if (mayBeSandboxed && descriptor !== undefined && hasPeerEnded(descriptor)) {
    return { pid, isSandboxed: true, service: () => undefined };
  }
  if (sandbox !== undefined) return { pid, isSandboxed: true, service: () => sandbox.service };
  let found: { readonly service: string | undefined } | undefined;
  return { pid, isSandboxed: false, service: () => (found ??= { service: serviceOrNobody(pid) }).service };
}

function serviceOrNobody(pid: number): string | undefined {
  // An unreadable home makes the caller unknown. It must not fail a handler that asks who called it.
  return orElse(() => serviceOfProcess(pid), undefined);
}
