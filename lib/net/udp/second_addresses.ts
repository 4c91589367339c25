import { networkInterfaces } from "node:os";
import { ANY_HOSTS, isPrivateAddress } from "../../base/mod.ts";

/**
 * The maximum number of secondary addresses with their own socket; each costs a QUIC listener 1 MiB. Requests to
 * further addresses are answered from the address that the kernel chooses.
 */
export const SECOND_ADDRESSES_MAX = 8;
/**
 * Reserved documentation addresses (RFC 5737, RFC 3849), used to look up the route to the internet. Nothing is sent to
 * them.
 */
const OUTSIDE = { IPv4: "192.0.2.1", IPv6: "2001:db8::1" } as const;
const DISCARD_PORT = 9;
const LOCAL_ONLY = /^(?:127\.|::1$|169\.254\.|fe[89ab])/i;

/** An IP address of this machine. */
export interface MachineAddress {
  readonly address: string;
  readonly family: keyof typeof OUTSIDE;
  /** The name of its interface. */
  readonly device: string;
}

/**
 * Returns the secondary addresses: those that the kernel would not use as the source of a reply. It takes the source
 * from the route, so a reply to the internet comes from `defaultSource`. Private addresses with their own route are
 * omitted: IPv6 ones, and IPv4 ones that are alone on their interface, such as Docker's or a VPN's.
 */
export function secondAddresses(ofFamily: readonly MachineAddress[], defaultSource: string | undefined): string[] {
  const sharesDevice = (one: MachineAddress): boolean =>
    one.family === "IPv4" && ofFamily.some((other) => other !== one && other.device === one.device);
  return ofFamily
    .filter((one) => one.address !== defaultSource && (!isPrivateAddress(one.address) || sharesDevice(one)))
    .map(({ address }) => address);
}

/**
 * Keeps a socket for each secondary address of this machine, in addition to a wildcard socket. A machine with one
 * address needs none.
 */
export class SecondAddressSockets<Socket extends { close(): unknown }> {
  /** The sockets, by the local address to which each is bound. */
  readonly #sockets = new Map<string, Socket>();
  readonly #families: readonly (keyof typeof OUTSIDE)[];
  #lastAddresses = "";
  #refreshing: Promise<void> | undefined;
  #isClosed = false;

  /** `host` is where the first socket listens. `open` returns undefined if it cannot listen at an address. */
  constructor(
    host: string,
    isIpv6Only: boolean,
    private readonly open: (address: string) => Promise<Socket | undefined>,
  ) {
    this.#families = familiesOf(host, isIpv6Only);
  }

  get size(): number {
    return this.#sockets.size;
  }

  at(address: string): Socket | undefined {
    return this.#sockets.get(address);
  }

  /**
   * Updates the sockets if the machine's addresses have changed. It takes 20 us if they have not, and never rejects.
   */
  refresh(): Promise<void> {
    if (this.#families.length === 0) return Promise.resolve();
    return this.#refreshing ??= this.#follow(machineAddresses()).finally(() => this.#refreshing = undefined);
  }

  close(): void {
    this.#isClosed = true;
    for (const address of this.#sockets.keys()) this.#drop(address);
  }

  async #follow(all: readonly MachineAddress[]): Promise<void> {
    const addresses = all.map(({ address }) => address);
    if (addresses.join() === this.#lastAddresses) return;
    this.#lastAddresses = addresses.join();
    for (const family of this.#families) {
      const ofFamily = all.filter((one) => one.family === family);
      if (ofFamily.length < 2) continue;
      for (const address of secondAddresses(ofFamily, await defaultSourceOf(family))) {
        await this.#add(address, addresses);
      }
    }
  }

  async #add(address: string, present: readonly string[]): Promise<void> {
    if (this.#sockets.has(address)) return;
    // An address also disappears while its cable is unplugged. So keep its socket until the limit is reached.
    const gone = this.#sockets.keys().find((one) => !present.includes(one));
    if (this.#sockets.size >= SECOND_ADDRESSES_MAX && gone !== undefined) this.#drop(gone);
    if (this.#sockets.size >= SECOND_ADDRESSES_MAX) return;
    const socket = await this.open(address).catch(() => undefined);
    // A new address of IPv6 cannot be bound in its first second, so the next refresh tries again.
    if (socket === undefined) this.#lastAddresses = "";
    else this.#sockets.set(address, socket);
    if (this.#isClosed) this.#drop(address);
  }

  #drop(address: string): void {
    this.#sockets.get(address)?.close();
    this.#sockets.delete(address);
  }
}

/**
 * Returns the address families that need secondary sockets: none unless `host` is a wildcard and the platform can share
 * a port.
 */
function familiesOf(host: string, isIpv6Only: boolean): (keyof typeof OUTSIDE)[] {
  if (process.platform !== "linux" || !ANY_HOSTS.has(host)) return [];
  if (host === "0.0.0.0") return ["IPv4"];
  return isIpv6Only ? ["IPv6"] : ["IPv4", "IPv6"];
}

/** The addresses of this machine, without loopback and link-local ones. */
export function machineAddresses(): MachineAddress[] {
  try {
    return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
      // Strip the suffix of an interface alias, as in "eth0:1".
      addresses.map(({ address, family }) => ({ address, family, device: name.split(":")[0]! }))
    ).filter(({ address }) => !LOCAL_ONLY.test(address));
  } catch {
    // Listing the interfaces needs netlink, which a systemd unit may forbid.
    return [];
  }
}

/** Returns the source address of the default route; undefined if there is no such route. */
export async function defaultSourceOf(family: keyof typeof OUTSIDE): Promise<string | undefined> {
  const hostname = family === "IPv4" ? "0.0.0.0" : "::";
  try {
    const socket = await Bun.udpSocket({ hostname, connect: { hostname: OUTSIDE[family], port: DISCARD_PORT } });
    const { address } = socket.address;
    socket.close();
    return address;
  } catch {
    return undefined;
  }
}
