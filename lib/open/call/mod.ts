/**
 * The agent's half of a call to `AUTHOR/SERVICE`. `OpenResolver` tells a caller the signed types, the vouched keys and the
 * announced addresses. The caller dials those itself (`lib/service/federation/open_directory.ts`).
 *
 * **A call does not wait for the author.** The resolver answers from the stored history and the last lookup, and refreshes
 * both in the background. It waits only if it knows nothing, if its knowledge is old, or if the caller has reached no host.
 */
export { OpenResolver } from "./open_resolver.ts";
export { dropHost, type Sampler } from "./sampling.ts";
