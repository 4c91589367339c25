import { CellError, KIB, notStartedError } from "../../base/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { Reflection, REFLECTION_FIRST, type ServerLimits } from "../call_conventions/mod.ts";

/**
 * The maximum number of requests on a connection without a certificate. A joining machine needs hello and join, and
 * perhaps the schema. A higher limit would let one handshake cause more work.
 */
export const UNAUTHENTICATED_REQUESTS_MAX = 8;
/**
 * The largest payload accepted from an unauthenticated peer. It is the lowest possible limit; a join request has about
 * 300 bytes.
 */
export const UNAUTHENTICATED_MESSAGE_BYTES_MAX = 4 * KIB;

/**
 * The reserved methods that an unauthenticated peer may call. `negotiate` is excluded, because it processes schemas
 * that the caller supplies.
 */
const ANSWERED: ReadonlySet<number> = new Set([Reflection.hello, Reflection.schema]);

/** Whether a peer has connected without a certificate, to join. A caller of an open service has a quota instead. */
export function isUnauthenticated(peer: Peer): boolean {
  return peer.kind === "anonymous" && peer.calls === undefined;
}

/** Longest payload that a server reads from `peer`. */
export function messageBytesMaxOf(peer: Peer, { messageBytesMax }: ServerLimits): number {
  return isUnauthenticated(peer) ? Math.min(messageBytesMax, UNAUTHENTICATED_MESSAGE_BYTES_MAX) : messageBytesMax;
}

/** Throws PERMISSION_DENIED if an unauthenticated peer calls a reserved method that it may not. */
export function assertAnswered(peer: Peer, method: number): void {
  if (!isUnauthenticated(peer) || method < REFLECTION_FIRST || ANSWERED.has(method)) return;
  throw notStartedError(
    "PERMISSION_DENIED",
    `calling the reserved method 0x${method.toString(16)}: without a certificate hello and schema alone are answered`,
  );
}

/** Returns the error for an unauthenticated peer that exceeds `UNAUTHENTICATED_REQUESTS_MAX`. */
export function tooManyRequests(): CellError {
  return new CellError(
    "RESOURCE_EXHAUSTED",
    `without a certificate a connection is for at most ${UNAUTHENTICATED_REQUESTS_MAX} requests`,
  );
}
