import { ANYONE, COMMAND_SERVICE } from "../../base/mod.ts";
import type { LocalPeer, Peer } from "../../net/mod.ts";

/** The identity of a caller, as a handler sees it. */
export interface Caller {
  /**
   * The calling service; undefined for the command line and scripts. A remote caller has proved it with its
   * certificate, and the kernel identifies a sandboxed caller. Any other local caller merely claims it, but runs as
   * this user or as root. A caller from the open network is "*@*".
   */
  readonly service: string | undefined;
  /** The caller's process id; undefined for a remote caller. */
  readonly pid: number | undefined;
  /** The caller's user id; undefined for a remote caller. */
  readonly uid: number | undefined;
  /** The id of the caller's node, from its certificate; undefined over a Unix socket or shared memory. */
  readonly node: string | undefined;
}

/** The identity of a local process, based on information from the kernel. */
export interface ProcessOrigin {
  /** The process id in the node agent's pid namespace. */
  readonly pid: number;
  readonly isSandboxed: boolean;
  /**
   * Returns the service to which the process belongs: COMMAND_SERVICE for a user's command, or undefined if unknown.
   * The first call may be slow.
   */
  service(): string | undefined;
}

/** The service name of an unidentified caller. It is not a valid name, so no service or access list can match it. */
const NOBODY = "?";
/** A caller at the host's port. The ids of the process that passes its call on would make it look local. */
const STRANGER: Caller = Object.freeze({ service: ANYONE, pid: undefined, uid: undefined, node: undefined });

/** Returns the `Caller` for a local process. The service that it claims is trusted unless the process is sandboxed. */
export function localCallerOf({ uid }: LocalPeer, origin: ProcessOrigin, claimed: string | undefined): Caller {
  const service = origin.isSandboxed ? origin.service() ?? NOBODY : claimed ?? origin.service();
  if (service === ANYONE) return STRANGER;
  const isCommand = claimed === undefined && service === COMMAND_SERVICE;
  return { service: isCommand ? undefined : service, pid: origin.pid, uid, node: undefined };
}

/**
 * Returns the `Caller` for a peer. The `claimed` service is used only for a local process, which has no certificate.
 */
export function callerOf(peer: Peer, claimed: string | undefined): Caller {
  if (peer.kind === "process" && claimed === ANYONE) return STRANGER;
  if (peer.kind === "process") return { service: claimed, pid: peer.pid, uid: peer.uid, node: undefined };
  if (peer.kind === "anonymous") return { service: NOBODY, pid: undefined, uid: undefined, node: undefined };
  const service = peer.service === COMMAND_SERVICE ? undefined : peer.service;
  return { service, pid: undefined, uid: undefined, node: peer.node };
}
