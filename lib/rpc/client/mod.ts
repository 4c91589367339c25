/**
 * The client's end of calls, over one link. `createClient` makes the client, and `schema_negotiation.ts` learns the
 * server's schema for it. Each call is a `PendingCall`, which `ClientConnection` sends and completes. A call that is made
 * inside a handler inherits from the call that is being answered, so this part imports `server/`.
 *
 * **Without the event loop.** `callSync` polls the link until its call is over (`sync_call.ts`). Only a link
 * in shared memory can do that, and only between frames: user code that runs while a frame is read or written is
 * refused.
 */
export type { CallObserver, RunningCall } from "./call_observer.ts";
export { type ClientOptions, createClient, type RpcClient } from "./client.ts";
export { isNewerCall } from "./connection.ts";
export type { CallOptions, FailedCall, Fallback } from "./pending_call.ts";
