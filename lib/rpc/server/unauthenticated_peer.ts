import { CellError, KIB } from "../../base/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { Reflection, REFLECTION_FIRST, type ServerLimits } from "../call_conventions/mod.ts";

/**
 * Requests that a peer without a certificate may make in the life of its connection. A machine that joins makes two, hello
 * and join; a client that has no schema asks for that, too. More of them let one handshake cause more work.
 */
export const UNAUTHENTICATED_REQUESTS_MAX = 8;
/** Longest payload that is read from such a peer: the smallest limit that there is. A request to join has some 300 bytes. */
export const UNAUTHENTICATED_MESSAGE_BYTES_MAX = 4 * KIB;

/** Reserved methods that such a peer is answered. Negotiating reads and compares schemas of the caller's making. */
const ANSWERED: ReadonlySet<number> = new Set([Reflection.hello, Reflection.schema]);

/** Whether nobody knows who a peer is. */
export function isUnauthenticated(peer: Peer): boolean {
  return peer.kind === "anonymous";
}

/** Longest payload that a server reads from `peer`. */
export function messageBytesMaxOf(peer: Peer, { messageBytesMax }: ServerLimits): number {
  return isUnauthenticated(peer) ? Math.min(messageBytesMax, UNAUTHENTICATED_MESSAGE_BYTES_MAX) : messageBytesMax;
}

/** Throws PERMISSION_DENIED for a reserved method that an unauthenticated peer is not answered. */
export function assertAnswered(peer: Peer, method: number): void {
  if (!isUnauthenticated(peer) || method < REFLECTION_FIRST || ANSWERED.has(method)) return;
  throw new CellError(
    "PERMISSION_DENIED",
    `calling the reserved method 0x${method.toString(16)}: without a certificate hello and schema alone are answered`,
    { data: { started: false } },
  );
}

/** The violation of an unauthenticated peer that goes on asking. */
export function tooManyRequests(): CellError {
  return new CellError(
    "RESOURCE_EXHAUSTED",
    `without a certificate a connection is for at most ${UNAUTHENTICATED_REQUESTS_MAX} requests`,
  );
}
