import { CellError, COMMAND_SERVICE, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { KeyValueStore } from "../kv/mod.ts";
import { currentCall, DEFAULT_TIMEOUT_MS, openCall } from "../../rpc/mod.ts";

/** An answer comes so long before the deadline of its call, at most: else the caller hears only that it was late. */
const MARGIN_MS_MAX = 0.2 * SECOND;
const MARGIN_SHARE = 0.1;

/** The service that calls, as its connection has proved it; commands at a shell are "cell". */
export function callerName(): string {
  return currentCall()?.caller.service ?? COMMAND_SERVICE;
}

/** When the call needs its answer, of `performance.now`. */
export function answerByMs(): number {
  const leftMs = Math.min(openCall()?.remainingMs() ?? Infinity, DEFAULT_TIMEOUT_MS);
  return performance.now() + leftMs - Math.min(MARGIN_MS_MAX, leftMs * MARGIN_SHARE);
}

/** Throws PERMISSION_DENIED unless another member calls. One that lives in the node agent's process has its certificate. */
export function assertMemberCalls(service: string): void {
  const caller = callerName();
  if (caller === service || caller === NUCLEUS) return;
  throw new CellError("PERMISSION_DENIED", `${caller} calls what only members of ${service} may call`);
}

/** Throws PERMISSION_DENIED unless the caller may do everything by the rules. Without rules everybody may. */
export function assertAdmin(service: string, store: Pick<KeyValueStore, "assertAdmin">): void {
  const caller = callerName();
  if (caller !== service) store.assertAdmin(caller);
}
