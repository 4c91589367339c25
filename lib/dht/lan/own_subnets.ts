import { networkInterfaces } from "node:os";
import { orElse, packIp, SECOND } from "../../base/mod.ts";
import { type Address, type Binary, packAddress, scopeOf } from "../core/mod.ts";

/** How long the list of subnets is used before the system is asked again. A laptop changes networks. */
export const REREAD_MS = 5 * SECOND;

/** An address of one of this machine's interfaces. */
export interface InterfaceAddress {
  readonly address: string;
  readonly netmask: string;
}

/** The LAN of `--lan`: loopback, and the private subnets in which this machine has an address. */
export class OwnSubnets {
  #subnets: readonly { readonly host: string; readonly ip: Binary; readonly mask: Binary }[] = [];
  #readAtMs = -Infinity;

  constructor(private readonly interfaces: () => readonly InterfaceAddress[] = systemInterfaces) {}

  /** This machine's private IPv4 addresses. */
  get hosts(): string[] {
    return this.#current().map(({ host }) => host).filter((host) => !host.includes(":"));
  }

  has(address: Address): boolean {
    const scope = scopeOf(address);
    if (scope !== "private") return scope === "loopback";
    return this.hostBeside(address) !== undefined;
  }

  /** This machine's address in the private subnet of another. */
  hostBeside(address: Address): string | undefined {
    return this.#current().find(({ ip, mask }) =>
      ip.length + 2 === address.length &&
      [...mask].every((byte, at) => ((ip.charCodeAt(at) ^ address.charCodeAt(at)) & byte.charCodeAt(0)) === 0)
    )?.host;
  }

  #current() {
    if (performance.now() - this.#readAtMs < REREAD_MS) return this.#subnets;
    this.#readAtMs = performance.now();
    return this.#subnets = this.interfaces().filter(({ address }) => scopeOf(packAddress(address, 1)) === "private")
      .map(({ address, netmask }) => ({ host: address, ip: packIp(address), mask: packIp(netmask) }));
  }
}

/** None if the system does not answer, as when the process is out of file descriptors. It is asked again later. */
function systemInterfaces(): InterfaceAddress[] {
  return Object.values(orElse(networkInterfaces, {})).flatMap((infos) => infos ?? []);
}
