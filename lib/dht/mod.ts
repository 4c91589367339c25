/**
 * The role `dht`: signed values, and the addresses of providers, in a network that needs no cluster and no server. The
 * protocol is in `core/`. This room connects it to sockets, files and callers. `docs/dht.md` is the manual.
 *
 *     driver     dht_socket (one node)  dht_network (all of a machine)  entrances  cluster_entrances
 *     files      file_slot  saved_table  saved_pace
 *     values     value_items  value_reader  value_writer  author_list  publications  dht_keys
 *     service    role_api  dht_service  traced_lookup  network_stats  dht_role  dht_settings
 *     on demand  federation/  port_mapping/
 *
 * **A key belongs to its author.** `put KEY` writes a mutable item of BEP 44 under the author's public key, with the SHA-1 of KEY as
 * its salt. Two authors of one KEY have two values. A reader that names no author is led to them by a list that anybody can write
 * (`author_list.ts`). A short text is stored as it is, so other programs read it.
 *
 * **Nothing can be deleted** from other people's nodes. A value ends when a tombstone with a higher sequence number takes its place,
 * or two hours after its node has stopped republishing it.
 *
 * **Nothing dials the internet unasked.** Entrances are the addresses that were given, the nodes of the last run, and the other
 * instances of the role in the cluster. Only `--public` adds BitTorrent's routers.
 */
export { clusterKey, openKeyFile } from "./dht_keys.ts";
export { DhtRole, visitDht } from "./dht_role.ts";
export type * from "./role_api.ts";
