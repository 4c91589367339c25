/**
 * A client of ACME (RFC 8555) with HTTP-01 and DNS-01 challenges, and renewal information (ARI, RFC 9773). It stores nothing and
 * decides nothing: `certificates/` says when to order, and by which challenge.
 *
 * `acme_transport.ts` makes bounded requests, `acme_account.ts` signs them, and `acme_client.ts` takes an order through its steps.
 * **An order can be resumed** at any step from its URL and its key, also on another node.
 *
 * Turned down: npm's `acme-client`, which has no ARI and brings its own HTTP and crypto libraries.
 */
export * from "./acme_client.ts";
export { AcmeError } from "./acme_error.ts";
export { newPrivateKey } from "./keys.ts";
