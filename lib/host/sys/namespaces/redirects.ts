/** Leads the connections of this network namespace to other addresses and ports, with the NAT of nf_tables. */
import { libc } from "../ffi/libc.ts";
import { cInt } from "../sockets/datagram_socket_lookup.ts";
import { attribute, type NetlinkMessage, netlinkMessage, sendNetlink } from "./netlink.ts";

// The constants of linux/netlink.h, linux/rtnetlink.h, linux/netfilter_ipv4.h and linux/netfilter/nf_tables.h.
const NETLINK = { route: 0, netfilter: 12 };
const AF_INET = 2;
const LOOPBACK_INDEX = 1;
const ROUTE = { create: 24, localTable: 255, staticProtocol: 4, hostScope: 254, localType: 2 };
const ROUTE_FIELD = { destination: 1, device: 4, source: 7 };
const NF_TABLES = 10;
const BATCH = { begin: 16, end: 17 };
const CREATE = { table: 0, chain: 3, rule: 6 };
const OUTPUT_HOOK = 3;
const DNAT_PRIORITY = -100;
const DNAT = 1;
const COMPARE = { equal: 0, atMost: 3, atLeast: 5 };
const PROTOCOLS = { tcp: 6, udp: 17 };
const ORIGINAL_DESTINATION = { level: 0, option: 80, bytes: 16 };
/** The fields of a packet: in the IP header (1), or in that of TCP and UDP (2). */
const FIELDS = {
  protocol: { header: 1, offset: 9 },
  host: { header: 1, offset: 16 },
  port: { header: 2, offset: 2 },
};
const TABLE = "cell";
const CHAIN = "output";

/** An IPv4 address and a port. */
export interface Destination {
  readonly host: string;
  readonly port: number;
}

/** Leads packets for a range of addresses to one destination. */
export interface Redirect {
  readonly protocol: keyof typeof PROTOCOLS;
  readonly hosts: readonly [first: string, last: string];
  /** @default every port */
  readonly port?: number;
  readonly to: Destination;
}

/** Makes all addresses of a network local, without giving them to a device. Connections to them come from `source`. */
export function addLocalRoute(network: string, prefixLength: number, source: string): void {
  const { create, localTable, staticProtocol, hostScope, localType } = ROUTE;
  sendNetlink(`adding a route to ${network}`, NETLINK.route, [netlinkMessage(create, [
    Uint8Array.of(AF_INET, prefixLength, 0, 0, localTable, staticProtocol, hostScope, localType, 0, 0, 0, 0),
    attribute(ROUTE_FIELD.destination, hostBytes(network)),
    attribute(ROUTE_FIELD.device, Uint8Array.of(LOOPBACK_INDEX, 0, 0, 0)),
    attribute(ROUTE_FIELD.source, hostBytes(source)),
  ])]);
}

/** Installs the redirects of this network namespace. Throws if the kernel lacks nf_tables or its NAT. */
export function addRedirects(redirects: readonly Redirect[]): void {
  const mark = (type: number): NetlinkMessage => netlinkMessage(type, [Uint8Array.of(0, 0, 0, NF_TABLES)], false);
  const create = (type: number, ...fields: Uint8Array[]): NetlinkMessage =>
    netlinkMessage(NF_TABLES << 8 | type, [Uint8Array.of(AF_INET, 0, 0, 0), attribute(1, TABLE), ...fields]);
  const hook = [numberField(1, OUTPUT_HOOK), numberField(2, DNAT_PRIORITY)];
  sendNetlink("adding rules of nf_tables", NETLINK.netfilter, [
    mark(BATCH.begin),
    create(CREATE.table),
    create(CREATE.chain, attribute(3, CHAIN), attribute(4, hook), attribute(7, "nat")),
    ...redirects.map((redirect) => create(CREATE.rule, attribute(2, CHAIN), attribute(4, expressionsOf(redirect)))),
    mark(BATCH.end),
  ]);
}

/** Returns the destination that the client of an accepted socket has asked for; undefined if the kernel has forgotten it. */
export function originalDestination(fd: number): Destination | undefined {
  const { level, option, bytes } = ORIGINAL_DESTINATION;
  const address = Buffer.alloc(bytes);
  if (libc().getsockopt(fd, level, option, address, cInt(bytes)) !== 0) return undefined;
  return { host: address.subarray(4, 8).join("."), port: address.readUInt16BE(2) };
}

function expressionsOf({ protocol, hosts: [first, last], port, to }: Redirect): Uint8Array[] {
  return [
    ...compare(FIELDS.protocol, COMPARE.equal, Uint8Array.of(PROTOCOLS[protocol])),
    ...compare(FIELDS.host, COMPARE.atLeast, hostBytes(first)),
    ...compare(FIELDS.host, COMPARE.atMost, hostBytes(last)),
    ...port === undefined ? [] : compare(FIELDS.port, COMPARE.equal, portBytes(port)),
    expression("immediate", numberField(1, 1), dataField(2, hostBytes(to.host))),
    expression("immediate", numberField(1, 2), dataField(2, portBytes(to.port))),
    // The new address is in register 1, and the new port in register 2.
    expression("nat", numberField(1, DNAT), numberField(2, AF_INET), numberField(3, 1), numberField(5, 2)),
  ];
}

/** Loads a field of the packet into register 1, and ends the rule unless the comparison holds. */
function compare({ header, offset }: typeof FIELDS.host, operator: number, value: Uint8Array): Uint8Array[] {
  const place = [numberField(2, header), numberField(3, offset), numberField(4, value.length)];
  return [
    expression("payload", numberField(1, 1), ...place),
    expression("cmp", numberField(1, 1), numberField(2, operator), dataField(3, value)),
  ];
}

function expression(name: string, ...fields: Uint8Array[]): Uint8Array {
  return attribute(1, [attribute(1, name), attribute(2, fields)]);
}

function numberField(type: number, value: number): Uint8Array {
  return attribute(type, Uint8Array.of(value >> 24, value >> 16, value >> 8, value));
}

function dataField(type: number, value: Uint8Array): Uint8Array {
  return attribute(type, [attribute(1, value)]);
}

function hostBytes(host: string): Uint8Array {
  return Uint8Array.from(host.split("."), Number);
}

function portBytes(port: number): Uint8Array {
  return Uint8Array.of(port >> 8, port);
}
