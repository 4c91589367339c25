/**
 * Lends this machine to authors: it runs their open services as a stranger's code, within the owner's limits.
 *
 * **A lent service is an installed one with the mark `origin.lent`.** So it sleeps, wakes and divides as any service
 * does. The mark gives it the sandbox of `lib/host/sandbox/lent_sandbox.ts`, and the limits of its pool.
 *
 * **The stored history decides, and the network only renews it.** `lender.ts` compares the history with the deployed
 * services every few seconds. It stops a cancelled release before it fetches anything, so a slow seed cannot delay that.
 *
 * **A release's age counts from when this machine first saw it** (`choose_release.ts`), since a thief of the release
 * keys can write any date. The releases that exist when the owner begins to lend are the ones that the owner chose, so
 * they run at once, unless `[registry] min_age` is set.
 *
 * **Turned down.** A fixed share of the limits for each service, since most services sleep. The package's own scaling
 * rules and limits, since a stranger wrote them.
 */
export { Lender } from "./lender.ts";
export { lentAuthors, lentOffers, samplerNameOf } from "./lendings_file.ts";
export { type DeployedLent, type LendingNode } from "./run_lent.ts";
