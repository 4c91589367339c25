/**
 * The cluster's catalog for tools that know Consul, DNS or Prometheus's HTTP discovery. All three read one listing.
 *
 * **An entry is a service at a gateway** (`service_listing.ts`). Instances speak Cell's protocol, which these tools do
 * not. So the address of an entry is that of its node's gateway, and a node has one entry for all its instances of a
 * service. A node may have no gateway that others can reach. Its instances are then listed under the gateway that
 * answers, which reaches them too.
 *
 * **Gateways ask each other for their addresses** (`peer_gateway_addresses.ts`), once for each process. Turned down: a
 * port in the gossip record, which nodes of 5e40779 would refuse.
 *
 * **Each answer has its own index** (`blocking_queries.ts`). A change of the cluster renders each awaited answer once, and
 * wakes the clients of those whose text differs. So no table says which change concerns which path, and none can be wrong.
 * Load, round trips and times are in no answer.
 *
 * **DNS is authoritative for two zones and nothing else.** `dns_message.ts` has the wire, `dns_zone.ts` the names,
 * `dns_server.ts` the sockets. It never forwards and never sends a query.
 *
 * **Bounds.** Held requests, remembered indexes, TCP connections and the sizes of queries and replies have one each.
 *
 * Decisions 0078 and 0079 have the alternatives.
 */
export { serveCatalog } from "./serve_catalog.ts";
