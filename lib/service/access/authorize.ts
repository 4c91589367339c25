import { type CellError, COMMAND_SERVICE, notStartedError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { describePeer, type Peer } from "../../net/mod.ts";
import { isAllowed, parseAccessList } from "./access_list.ts";
import { originOf, unidentifiedError } from "./local_caller_identity.ts";

/** The key of the access list in `cell.toml`, for messages. */
export const ACCESS_KEY = "[cell.access] allow";

/**
 * Returns the check of a service's access list; undefined without `patterns`, which admits every caller. A peer is
 * identified by its certificate, or on this machine by the kernel (`originOf`). The node agent is always admitted,
 * since it supervises the service. Throws INVALID_ARGUMENT for invalid patterns.
 */
export function authorizer(
  service: string,
  patterns: readonly string[] | undefined,
): ((peer: Peer) => CellError | undefined) | undefined {
  if (patterns === undefined) return undefined;
  const list = parseAccessList(patterns);
  return (connected) => {
    if (list.admitsAnyone) return undefined;
    const caller = verifiedCaller(service, connected);
    const peer = connected.kind === "process" ? { ...connected, pid: originOf(connected)!.pid } : connected;
    if (caller === NUCLEUS || (caller !== undefined && isAllowed(list, caller))) return undefined;
    const who = caller === COMMAND_SERVICE
      ? `commands at a shell and scripts (${COMMAND_SERVICE}), such as ${describeProcess(peer)},`
      : `${caller ?? nameless(peer)} (${describePeer(peer)})`;
    const entry = caller ?? COMMAND_SERVICE;
    const why = `its access list does not have ${caller === COMMAND_SERVICE ? "them" : "it"}`;
    const remedy = `add "${entry}" to ${ACCESS_KEY} in the cell.toml of ${service}, and deploy or run it again`;
    const message = `calling ${service}: ${who} may not, since ${why}. If that is wrong, ${remedy}.`;
    return notStartedError("PERMISSION_DENIED", message);
  };
}

/**
 * Throws unless the peer is this node's agent. Handlers trust `context().event.id` to tell duplicates, so no other caller
 * may choose it. The refusal is retryable: the agent keeps an event that a sandboxed instance could not yet attribute to it.
 */
export function assertDeliverer(peer: Peer): void {
  if (peer.kind === "process" && originOf(peer)?.service() === NUCLEUS) return;
  const why = `only the agent of this node delivers events, and ${describePeer(peer)} is not it`;
  throw notStartedError("PERMISSION_DENIED", `${why}: publish the event, or make a plain call`, { retryable: true });
}

/**
 * Describes a calling command for an error message. A command on another node connects as an instance whose name is its
 * pid, so that name needs the prefix "process".
 */
function describeProcess(peer: Peer): string {
  return peer.kind === "instance" ? `process ${describePeer(peer)}` : describePeer(peer);
}

/** Describes a peer that belongs to no service. */
function nameless({ kind }: Peer): string {
  return kind === "process"
    ? "a process that has ended, or whose service is forgotten"
    : "a peer without a certificate";
}

/** Returns the service of a peer; undefined if it has none. Throws UNAVAILABLE while that cannot be determined. */
export function verifiedCaller(called: string, peer: Peer): string | undefined {
  if (peer.kind !== "process") return peer.kind === "instance" ? peer.service : undefined;
  const origin = originOf(peer);
  if (origin !== undefined) return origin.service();
  throw unidentifiedError(
    called,
    "it admits only some callers, and in its sandbox only the node agent can tell it who calls",
  );
}
