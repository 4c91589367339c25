/**
 * A small name server, for the gateway's catalog and for the names of an application's network. `dns_message.ts` has the
 * wire format, and `dns_server.ts` the sockets.
 *
 * Turned down: a DNS library, which would decode every kind of record and follow compression pointers in untrusted bytes.
 */
export * from "./dns_message.ts";
export * from "./dns_server.ts";
export { forwardTo } from "./forward_query.ts";
