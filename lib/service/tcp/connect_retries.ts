import { type CellError, MINUTE, SECOND } from "../../base/mod.ts";
import { isServiceNotFound } from "../../rpc/routing/mod.ts";

/** How long a new connection is retried. A database that moves or restarts first drains, then stops, and then starts. */
export const RETRY_MS_MAX: number = 1 * MINUTE;
/** How long a service may be missing. While an agent restarts, the services behind it are not found. */
export const MISSING_MS_MAX: number = 10 * SECOND;
/** The maximum number of attempts that reach an instance. A program that keeps its port closed is not waited for. */
export const SENT_ATTEMPTS_MAX = 4;

/**
 * Decides whether a new TCP connection is tried again. It waits longer than an RPC call does, because its client takes
 * it for established, and cannot tell from a reset that a retry would be safe.
 */
export class ConnectRetries {
  #sentAttempts = 0;
  #missingSinceMs: number | undefined;

  /** Records an attempt that has failed `elapsedMs` after the connection was accepted. */
  allowsAnother(error: CellError, wasSent: boolean, elapsedMs: number): boolean {
    if (elapsedMs >= RETRY_MS_MAX) return false;
    if (wasSent) return error.code === "UNAVAILABLE" && ++this.#sentAttempts < SENT_ATTEMPTS_MAX;
    if (isServiceNotFound(error)) return elapsedMs - (this.#missingSinceMs ??= elapsedMs) < MISSING_MS_MAX;
    this.#missingSinceMs = undefined;
    return error.code === "UNAVAILABLE";
  }
}
