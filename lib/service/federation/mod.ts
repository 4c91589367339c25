/**
 * Services of other clusters: `NAME@ed25519:KEY`, where KEY is the public key of the other cluster's authority.
 *
 * **Publishing.** A public instance announces itself to the cluster's `dht` roles (`ServiceAnnouncer`). The role on the
 * node with the authority's key writes a record of the service's instances into the DHT (`service_record.ts`), as a
 * mutable item of that key with the service's name as its salt. So the record is stored at SHA-1(key, name), and only
 * that cluster can write it.
 *
 * **Finding.** `FederatedDirectory` reads the record through the caller's own `dht` role. It is a `Directory` like the
 * others, so balancing and retries are the same.
 *
 * **Connecting** (`dial_foreign.ts`) uses TLS from instance to instance. The caller pins the key in the name. It
 * appends its own authority's certificate to its chain, and the instance looks that key up in its access list
 * (`lib/net/tls/foreign_cluster_identity.ts`). If the instance cannot be reached directly, the same TLS runs through a
 * relay that the record names.
 *
 * Only the authority's node can republish a record, so records expire two hours after it stops. Turned down:
 * `announce_peer`, or an open list of records that each node signs, because any stranger could write both.
 *
 * **Services of the open network** are called `AUTHOR/SERVICE` (`open_name.ts`). The agent knows their types, vouches and
 * announced addresses (`resolve_open.ts`, `lib/open/call`), and `OpenDirectory` finds the nearest vouched host.
 * `OpenClient` may send pure methods to other hosts, and checks a share of their answers (`sampled_call.ts`).
 */
export { ServiceAnnouncer } from "./service_announcer.ts";
export { DHT_SERVICE, FederatedDirectory, fetchRecord } from "./federated_directory.ts";
export { assertCalledName, type ForeignName, isCalledName, ownNameOf, parseForeignName } from "./foreign_name.ts";
export { formatRecord } from "./service_record.ts";
export { OpenClient } from "./open_client.ts";
export { OpenDirectory } from "./open_directory.ts";
export { isOpenName, keyedName, parseOpenName } from "./open_name.ts";
export { resolveOpen, signedSchema } from "./resolve_open.ts";
