/**
 * The server's end of calls. `createServer` accepts links, and a `ServerConnection` reads the frames of each. A request
 * becomes an `ActiveCall` of a `ServedMethod`, and `ServerFrames` writes the answer. A handler finds its call through
 * `call_context.ts`, and its caller through `caller_identity.ts`. `ServerReflection` answers the reserved methods, and
 * `unauthenticated_peer.ts` limits what a peer without a certificate may ask. `stranger_quota.ts` limits the
 * callers that `allow = ["*@*"]` admits.
 *
 * Two optimizations were turned down: reusing the objects of calls, because `currentCall()` hands them to user code;
 * and skipping validation between Cell's own processes, because the peer can write any byte into the ring.
 */
export { type ActiveCall, type Child, currentActiveCall, outsideCalls, runAs } from "./active_call.ts";
export { currentCall, detached, markHealthCheck, openCall } from "./call_context.ts";
export type { ProcessOrigin } from "./caller_identity.ts";
export { currentScope, currentTurns, type KeyScope, withScope } from "./key_scope.ts";
export type { Handler, HandlerOptions } from "./served_method.ts";
export { createServer, type RpcServer } from "./server.ts";
export type { ServerLogEntry } from "./server_options.ts";
export { StrangerQuota } from "./stranger_quota.ts";
