/**
 * The cluster's catalog for tools that know Consul, DNS or Prometheus's HTTP discovery. All three read one listing.
 *
 * **An entry is a service at a gateway** (`service_listing.ts`). Instances speak Cell's protocol, which these tools do
 * not. So the address of an entry is that of its node's gateway, and a node has one entry for all its instances of a
 * service. If a node has no reachable gateway, its instances are listed under the answering gateway, which can reach
 * them.
 *
 * **Gateways ask each other for their addresses** (`peer_gateway_addresses.ts`), once for each process. A port in the
 * gossip record was rejected, because nodes of 5e40779 would refuse that record.
 *
 * **Each answer has its own index** (`blocking_queries.ts`). After a change in the cluster, each awaited answer is
 * rendered once, and its clients are woken if the text differs. So no table has to map changes to paths. Answers
 * contain no load, round trips or times.
 *
 * **DNS is authoritative for two zones and nothing else.** `dns_zone.ts` has the names, and `lib/net/dns` the
 * server. The gateway never forwards and never sends a query.
 *
 * **Limits** apply to held requests, remembered indexes, TCP connections, and the sizes of queries and replies.
 *
 * All nodes are one datacenter, because Prometheus and Traefik look into only one.
 */
export { serveCatalog } from "./serve_catalog.ts";
