/**
 * The client side of calls, over one link. `createClient` creates the client, and `schema_negotiation.ts` fetches the
 * server's schema for it. Each call is a `PendingCall`, which `ClientConnection` sends and completes. A call made
 * inside a handler inherits the deadline, priority and trace of the call being handled, so this part imports `server/`.
 *
 * **Synchronous calls.** `callSync` polls the link until its call has ended, without running the event loop
 * (`sync_call.ts`). That works only on a link in shared memory, and only between frames: a call from user code that
 * runs while a frame is being read or written is refused.
 */
export type { CallObserver, FailedCall, RunningCall } from "./call_observer.ts";
export { createClient, type RpcClient } from "./client.ts";
export { isNewerCall } from "./connection.ts";
export type { Fallback } from "./pending_call.ts";
export type { CallOptions } from "./call_options.ts";
