/**
 * This machine as a host of the open network: one key and one TCP port, for its offers, its seed and its relay.
 *
 * **The port belongs to a child of the agent** (`host_process.ts`, `run_host.ts`), which runs only while it has work.
 * The agent passes every access list and delivers events, so it must not make a stranger's call. The child carries the
 * process mark of "*@*" and claims that name, which no service can have. A service refuses that claim unless its own list
 * has "*@*".
 *
 * **A caller is anonymous.** It pins the host's key and names one offer (`lib/net/tls/listen_open.ts`). The child answers
 * for that offer with the package's typed methods, and passes each call on through an ordinary client
 * (`offer_server.ts`). So a service sleeps, wakes and divides as for any caller. Quotas count by address.
 *
 * **Offers** are lent services, and this machine's own ones for which their author vouches (`own_offers.ts`,
 * `service_author.ts`).
 * `host_announcer.ts` announces them in the DHT.
 *
 * **Only a peer that has got through proves reach** (`host_reach.ts`, `reach.ts`). The child writes the result into a file
 * of `run/`, which the commands and `cell health` read.
 *
 * Turned down: a port for each instance, as between clusters, because a sleeping service has none, and a lent one has no
 * network; and copying frames as a bridge does, because the service would then have to distrust their metadata.
 */
export { FollowedAuthor } from "./followed_author.ts";
export { hostKeyText } from "./host_key.ts";
export { HostProcess } from "./host_process.ts";
export { announcedKeyOf, type Offer, offeredSchema, openNameOf } from "./offer.ts";
export { OwnOffers, unofferedAdvice } from "./own_offers.ts";
export { Refreshed } from "./refreshed.ts";
export { runHost } from "./run_host.ts";
