/**
 * Asks the local router to forward a port, so that a node behind NAT can be reached. This happens only with `--public`.
 *
 * There are three protocols for that, and a router supports one or two. They are tried in this order: PCP (RFC 6887),
 * its predecessor NAT-PMP (RFC 6886) on the same port, and UPnP's Internet Gateway Device. A mapping is a lease:
 * `PortMapper` renews it at half its lifetime and releases it on close. Only the default IPv4 gateway is trusted, and
 * only if it has a private address.
 */
export { defaultGateway } from "./default_gateway.ts";
export { PortMapper } from "./port_mapper.ts";
