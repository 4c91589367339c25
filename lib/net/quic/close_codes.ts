import { CellError } from "../../base/mod.ts";
import { lost } from "../link/mod.ts";

/** The application error codes sent to the peer when a connection closes (RFC 9000, section 20.2). */
export const CloseCode = {
  /** A graceful close: everything that was sent has been read. */
  done: 0,
  /** An abrupt close: data in flight is lost. */
  destroyed: 1,
  /** The peer failed authentication, or is no longer trusted. */
  refused: 2,
  /** The peer violated the protocol. */
  protocol: 3,
} as const;

/** The maximum length of a close reason, so that it fits into one packet. */
export const REASON_LENGTH_MAX = 500;

/** The runtime's error for a failed session. */
interface SessionError extends Error {
  readonly type?: "transport" | "application";
  readonly errorCode?: bigint;
  readonly reason?: string;
}

/**
 * Converts the end of an established session to an error. The runtime reports no error for an idle timeout, so
 * undefined means that. A graceful close never gets here, because the peer ends its stream first.
 */
export function endError(error: Error | undefined): CellError {
  if (error === undefined) return lost("the peer, or the network to it, was silent for too long");
  const { type, errorCode, reason } = error as SessionError;
  if (type === "application" && errorCode !== undefined) {
    if (errorCode === BigInt(CloseCode.refused)) {
      return new CellError("UNAUTHENTICATED", `the peer ended the connection: ${reason || "it refuses this instance"}`);
    }
    if (errorCode === BigInt(CloseCode.destroyed)) return lost("the peer ended it");
    return lost(`the peer ended it with code ${errorCode}${reason ? `: ${reason}` : ""}`);
  }
  return lost(error.message);
}

/** Returns the error code with which a session ended: 256 to 511 for a TLS alert (RFC 9001, section 4.8). */
export function errorCodeOf(error: unknown): number | undefined {
  const { errorCode } = error as SessionError;
  return errorCode === undefined ? undefined : Number(errorCode);
}

/** Whether a session ended with an application error code, which the peer has sent. */
export function isApplicationError(error: unknown): boolean {
  return (error as SessionError).type === "application";
}
