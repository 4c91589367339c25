/**
 * The addresses of an application's shared network, within one container.
 *
 * Each peer has an address in the upper half of the container's subnet. The kernel redirects every port of those addresses to
 * one port of the worker, which learns the original destination and makes a call. So the worker occupies no port that the
 * program may want. The name server is redirected for the same reason, as it is in Docker.
 *
 * Turned down: a listener for each port of each peer. The ports would have to be known, and none could equal the program's own.
 */
import { CellError, toCellError } from "../../base/mod.ts";
import { addLocalRoute, addRedirects, type Redirect } from "../../host/sys/namespaces/mod.ts";
import { containerAddress, DNS_PORT, NAME_SERVER, peerAddress, PEERS_FIRST } from "./container_network.ts";

const PEERS_PREFIX_LENGTH = 25;
/** Nothing listens at the port of the discard protocol, so the sender of a datagram learns that it was refused. */
const CLOSED_PORT = 9;

/** The ports of `NAME_SERVER` at which the worker listens: for the connections to all peers, and for queries. */
export interface WorkerPorts {
  /** Undefined outside of a shared network. */
  readonly peers?: number;
  readonly names: number;
}

/** Redirects the addresses of the peers and of the name server. Throws FAILED_PRECONDITION if the kernel cannot. */
export function leadToWorker(subnet: string, { peers: workerPort, names: dnsPort }: WorkerPorts): void {
  const ofNames = {
    hosts: [NAME_SERVER, NAME_SERVER],
    port: DNS_PORT,
    to: { host: NAME_SERVER, port: dnsPort },
  } as const;
  try {
    if (workerPort !== undefined) {
      addLocalRoute(`${subnet}.${PEERS_FIRST}`, PEERS_PREFIX_LENGTH, containerAddress(subnet));
    }
    addRedirects([
      ...workerPort === undefined ? [] : peerRedirects(subnet, workerPort),
      { protocol: "tcp", ...ofNames },
      { protocol: "udp", ...ofNames },
    ]);
  } catch (error) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `${
        workerPort === undefined ? "an image with port 53 and uses" : '[app] network = "shared"'
      } needs the kernel's NAT (${toCellError(error).message}). ` +
        "Load it on this node: sudo modprobe -a nf_tables nft_nat nft_chain_nat",
      { cause: error },
    );
  }
}

function peerRedirects(subnet: string, workerPort: number): Redirect[] {
  const hosts = [peerAddress(subnet, 0), `${subnet}.255`] as const;
  return [
    { protocol: "tcp", hosts, to: { host: NAME_SERVER, port: workerPort } },
    // Otherwise the program would receive its own datagrams.
    { protocol: "udp", hosts, to: { host: NAME_SERVER, port: CLOSED_PORT } },
  ];
}
