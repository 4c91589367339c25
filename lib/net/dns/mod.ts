/**
 * A small name server, for the gateway's catalog, a delegated name, and the names of an application's network.
 * `dns_message.ts` has the wire format, `dns_server.ts` the sockets, and `reply_rate.ts` the limit for the internet.
 * The server follows no pointer; only `ask_server.ts` does, in the command that checks a delegation.
 *
 * Turned down: a DNS library, which would decode every kind of record and follow compression pointers in untrusted bytes.
 */
export { askServer, type ServerReply } from "./ask_server.ts";
export * from "./dns_message.ts";
export * from "./dns_server.ts";
export { forwardTo } from "./forward_query.ts";
export { ReplyRate } from "./reply_rate.ts";
