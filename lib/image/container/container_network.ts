import { logFailure, MS, orElse, SECOND } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import { connectOutbound, exitWithOutbound } from "../../host/sandbox/mod.ts";
import { isReadableWithin, RawDatagramSocket, textIfReadable } from "../../host/sys/mod.ts";
import {
  addIpv6Routes,
  addLocalAddress,
  addVisitorRoute,
  allowLowPorts,
  allowPings,
  closeNetworks,
  configureIpv6ByHand,
  rejectRoute,
} from "../../host/sys/namespaces/mod.ts";
import type { ContainerOrder } from "./container_order.ts";

/** The IPv6 addresses that slirp4netns expects. They are private, so programs prefer IPv4 where a host has both. */
export const IPV6 = { container: "fd00::100", gateway: "fd00::2", nameServer: "fd00::3" };
/** The internet, private networks and NAT64. A default route would let a socket that is bound to eth0 reach the machine's ::1. */
export const IPV6_NETWORKS: readonly string[] = ["2000::/3", "fc00::/7", "64:ff9b::/47"];
/** A DNS query for the name servers of the root. Any reply will do. */
const TRIAL_QUERY = Uint8Array.of(0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0, 1);
/** The wait for the reply over IPv4, and the further wait for that over IPv6. */
const TRIAL_MS_MAX = { ipv4: 500 * MS, ipv6: 1 * SECOND };

/** The name server of a container that reaches other services. Settings for nginx name this address of Docker's. */
export const NAME_SERVER = "127.0.0.11";
/** The port of name servers. */
export const DNS_PORT = 53;
/** The last byte of the first peer's address. */
export const PEERS_FIRST = 128;

/** The names that a container knows without asking outside. */
export interface NetworkNames {
  /** The container's own names. The first is its host name. */
  readonly own: readonly string[];
  readonly shortName: string;
  readonly uses: readonly string[];
  /** The host names of the services in its shared network. */
  readonly peers?: { readonly [service: string]: readonly string[] } | undefined;
}

/** The answers of a container's name server. */
export interface NameSources {
  /** The address of each name that the container knows. */
  readonly hosts: ReadonlyMap<string, string>;
  /** The name server for all other names; undefined without an outbound network. */
  readonly outbound: ListenAddress | undefined;
}

/** The address of a container in its own network. slirp4netns expects this one. */
export function containerAddress(subnet: string): string {
  return `${subnet}.100`;
}

/** Sets up the worker's network namespace. If slirp4netns ends later, this process exits, so that both start anew. */
export function setUpNetwork(
  subnet: string,
  { hasOutbound, closed }: Pick<ContainerOrder, "hasOutbound" | "closed">,
  log: (line: string) => void,
): void {
  allowLowPorts();
  allowPings();
  addLocalAddress(containerAddress(subnet));
  addVisitorRoute();
  if (!hasOutbound) return;
  // A socket that is bound to the outbound device would pass these addresses to slirp4netns.
  rejectRoute("127.0.0.0", "255.0.0.0");
  if (closed !== undefined) closeNetworks(closed);
  const hasIpv6 = closed === undefined && configureIpv6ByHand();
  if (!connectOutbound()) return log("warn: the image has no outbound network, because slirp4netns did not start");
  const addIpv6 = (): void => addIpv6Routes("eth0", IPV6.container, IPV6.gateway, IPV6_NETWORKS);
  if (hasIpv6) logFailure(log, "warn: the image has no IPv6", addIpv6);
  exitWithOutbound("the image", log);
}

/**
 * At this address, slirp4netns passes queries on to the machine's first name server of the same family. IPv4 is preferred,
 * since scripts copy the address into settings for nginx without brackets. Blocks if the machine lists both families.
 */
export function outboundNameServer(subnet: string): string {
  const servers = [...(textIfReadable("/etc/resolv.conf") ?? "").matchAll(/^nameserver\s+(\S+)/gm)];
  const ipv6Count = servers.filter(([, address]) => address!.includes(":")).length;
  const ipv4 = `${subnet}.3`;
  if (ipv6Count === 0) return ipv4;
  return ipv6Count === servers.length || answersOnlyOverIpv6(ipv4) ? IPV6.nameServer : ipv4;
}

/** A machine without IPv4 often lists IPv4 name servers all the same. */
function answersOnlyOverIpv6(ipv4Server: string): boolean {
  using cleanup = new DisposableStack();
  const ask = (own: string, server: string): number | undefined => {
    const socket = cleanup.adopt(new RawDatagramSocket(own, 0, false), (one) => one.close());
    return socket.send(TRIAL_QUERY, DNS_PORT, server) ? socket.fd : undefined;
  };
  // A kernel without IPv6 refuses the socket.
  const ipv6 = orElse(() => ask("::", IPV6.nameServer), undefined);
  if (ipv6 === undefined) return false;
  const ipv4 = ask("0.0.0.0", ipv4Server);
  if (ipv4 !== undefined && isReadableWithin(ipv4, TRIAL_MS_MAX.ipv4)) return false;
  return isReadableWithin(ipv6, TRIAL_MS_MAX.ipv6);
}

/** The address of the peer with this index. */
export function peerAddress(subnet: string, index: number): string {
  return `${subnet}.${PEERS_FIRST + index}`;
}

/** The address that leads to a peer or a used service. Each has its own, since two services may have the same port. */
export function addressOf(subnet: string, { shortName, uses, peers = {} }: NetworkNames, service: string): string {
  const index = Object.keys(peers).indexOf(service);
  if (index === -1) return `127.0.1.${uses.indexOf(service) + 1}`;
  return service === shortName ? containerAddress(subnet) : peerAddress(subnet, index);
}

/** The address of each name that the container knows. */
export function hostTable(subnet: string, names: NetworkNames): Map<string, string> {
  const { own, uses, peers = {} } = names;
  const rows = [
    ...uses.map((used) => [used, addressOf(subnet, names, used)] as const),
    ...own.map((name) => [name, containerAddress(subnet)] as const),
    ...Object.entries(peers).flatMap(([peer, hosts]) =>
      hosts.map((one) => [one, addressOf(subnet, names, peer)] as const)
    ),
  ];
  return new Map(rows.filter(([name], index) => rows.findIndex(([other]) => other === name) === index));
}

/** The files in /etc that name the container, the services that it reaches, and its name server. */
export function networkFiles(subnet: string, names: NetworkNames): Record<string, string> {
  const byAddress = Map.groupBy(hostTable(subnet, names), ([, address]) => address);
  const hosts = [
    "127.0.0.1 localhost",
    "::1 localhost ip6-localhost ip6-loopback",
    ...[...byAddress].map(([address, rows]) => `${address} ${rows.map(([name]) => name).join(" ")}`),
  ];
  const inherited = textIfReadable("/etc/resolv.conf")?.match(/^(?:search|options)\s.*/gm) ?? [];
  // With ndots:0, a machine named like a peer in one of the search domains does not answer in its place.
  const resolver = names.peers === undefined
    ? [`nameserver ${names.uses.length === 0 ? outboundNameServer(subnet) : NAME_SERVER}`, ...inherited]
    : [`nameserver ${NAME_SERVER}`, ...inherited, "options ndots:0"];
  const lines = (texts: readonly string[]): string => `${texts.join("\n")}\n`;
  return { hosts: lines(hosts), hostname: lines(names.own.slice(0, 1)), "resolv.conf": lines(resolver) };
}
