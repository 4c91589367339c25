/**
 * Asks the router in front of this machine to forward a port, so that a node at home can be reached. Only `--public` does.
 *
 * Three protocols do that, and routers know one or two of them. They are tried in this order: PCP (RFC 6887), its predecessor
 * NAT-PMP (RFC 6886) at the same port, and UPnP's Internet Gateway Device. A mapping is a lease: `PortMapper` renews it at half
 * its time and gives it back at the end. Only the default gateway of IPv4 is believed, and only if it has a private address.
 */
export { defaultGateway } from "./default_gateway.ts";
export { PortMapper } from "./port_mapper.ts";
