/**
 * The open network: anyone calls an author's service by name, on whichever machine offers it.
 *
 * **One key is trusted, the author's.** Its signed history (`lib/registry`) says which releases are open, and for which hosts
 * the author vouches. The DHT only tells addresses. `docs/internals/threat-model.md` has what each party can do.
 *
 * **There is no scheduler across owners.** A lender offers a service that sleeps until it is called. Callers prefer near
 * hosts, so instances appear where the demand is.
 *
 * **Parts**, each of which imports only earlier ones:
 *
 *     seed/     fetches and serves the open releases that this machine uses
 *     relay/    carries connections to the machines that nobody can dial
 *     host/     this machine's key as a host, and the port at which strangers call its offers
 *     call/     tells a caller the signed types, the vouched hosts and the announced addresses
 *     lend/     runs an author's open services within the limits of this machine's owner
 *
 * The agent loads this module only when a user has turned one of its steps on.
 */
export * from "./seed/mod.ts";
export * from "./host/mod.ts";
export * from "./call/mod.ts";
export * from "./lend/mod.ts";
