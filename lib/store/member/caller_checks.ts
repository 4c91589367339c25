import { CellError, COMMAND_SERVICE, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { KeyValueStore } from "../kv/mod.ts";
import { currentCall, DEFAULT_TIMEOUT_MS, openCall } from "../../rpc/mod.ts";

/**
 * The maximum time before a call's deadline at which the member stops waiting and answers. Without this margin, the
 * caller would get only a timeout instead of the member's error.
 */
const MARGIN_MS_MAX = 0.2 * SECOND;
const MARGIN_SHARE = 0.1;

/** Returns the authenticated service name of the current caller; "cell" for a shell command. */
export function callerName(): string {
  return currentCall()?.caller.service ?? COMMAND_SERVICE;
}

/** Returns the `performance.now` time by which the current call must be answered. */
export function answerByMs(): number {
  const leftMs = Math.min(openCall()?.remainingMs() ?? Infinity, DEFAULT_TIMEOUT_MS);
  return performance.now() + leftMs - Math.min(MARGIN_MS_MAX, leftMs * MARGIN_SHARE);
}

/**
 * Throws PERMISSION_DENIED unless the caller is another member. A member that runs inside the node agent has the
 * agent's certificate.
 */
export function assertMemberCalls(service: string): void {
  const caller = callerName();
  if (caller === service || caller === NUCLEUS) return;
  throw new CellError("PERMISSION_DENIED", `${caller} calls what only members of ${service} may call`);
}

/**
 * Throws PERMISSION_DENIED unless the store's permission rules give the caller full access. If there are no rules,
 * every caller has it.
 */
export function assertAdmin(service: string, store: Pick<KeyValueStore, "assertAdmin">): void {
  const caller = callerName();
  if (caller !== service) store.assertAdmin(caller);
}
