import { execFileSync } from "node:child_process";
import { BINARY } from "./isolated_machine.ts";
import { enableForwarding, ip, nft, uniqueNamespacePrefix } from "./network_namespaces.ts";

/** A home router between eth0 and home0. It gives each connection a random port, and lets only answers in. */
export const ROUTER_RULES: string = `
table ip home {
  chain out { type nat hook postrouting priority 100; oifname "eth0" masquerade random; };
  chain in { type filter hook input priority 0; policy drop; };
  chain through { type filter hook forward priority 0; policy drop; ct state established,related accept; iifname "home0" accept; };
}`;

/** One machine of a `Lan`. */
export interface LanHost {
  readonly address: string;
  /** Runs the binary under test on it: `command` of `Machine.cell`. */
  readonly command: string[];
  /** The id of the user and of the group that `command` runs as. @default those of the test */
  readonly user?: number;
}

/**
 * Hosts on one Ethernet, each in a network namespace of its own, joined by a bridge in one more: broadcasts and multicasts
 * reach all of them and nothing else. Needs root.
 */
export class Lan implements Disposable {
  readonly hosts: LanHost[] = [];
  readonly #bridge: string;
  readonly #namespaces: string[] = [];
  #walls = 0;

  constructor(hostCount: number) {
    const id = uniqueNamespacePrefix();
    this.#bridge = `${id}-br`;
    try {
      this.#add(this.#bridge);
      ip("-n", this.#bridge, "link", "add", "br0", "type", "bridge", "mcast_snooping", "0");
      ip("-n", this.#bridge, "link", "set", "br0", "up");
      for (let number = 1; number <= hostCount; number++) this.#addHost(`${id}-${number}`, number);
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  /** Pulls the cable out of a host. */
  disconnect(index: number): void {
    ip("-n", this.#bridge, "link", "set", `port${index + 1}`, "down");
  }

  /** Puts it back. */
  connect(index: number): void {
    ip("-n", this.#bridge, "link", "set", `port${index + 1}`, "up");
  }

  /** Takes from a host its way to another one; the other one still has its own. */
  cutOff(index: number, from: number): void {
    ip("-n", this.#namespaces[index + 1]!, "route", "add", "unreachable", `${this.hosts[from]!.address}/32`);
  }

  /** Gives back the way that `cutOff` took. */
  mend(index: number, from: number): void {
    ip("-n", this.#namespaces[index + 1]!, "route", "del", "unreachable", `${this.hosts[from]!.address}/32`);
  }

  /** A host drops the incoming packets that an nftables expression matches, until the result is disposed of. */
  dropping(index: number, packets: string): Disposable {
    const namespace = this.#namespaces[index + 1]!;
    const table = `table ip wall${this.#walls++}`;
    nft(namespace, `${table} { chain in { type filter hook input priority 0; ${packets} drop; }; }`);
    return { [Symbol.dispose]: () => nft(namespace, `delete ${table}`) };
  }

  /** Limits what a host sends to a rate of tc(8), such as "1mbit". */
  throttle(index: number, rate: string): void {
    const queue = ["root", "tbf", "rate", rate, "burst", "16kb", "latency", "100ms"];
    execFileSync("tc", ["-n", this.#namespaces[index + 1]!, "qdisc", "replace", "dev", "eth0", ...queue]);
  }

  /** Makes a router of a host, and returns the machine behind it. Every such machine has the same address. */
  behind(index: number): LanHost {
    const router = this.#namespaces[index + 1]!;
    const namespace = `${router}-home`;
    const address = "192.168.1.10";
    this.#add(namespace);
    ip("-n", namespace, "link", "add", "eth0", "type", "veth", "peer", "name", "home0", "netns", router);
    ip("-n", router, "addr", "add", "192.168.1.1/24", "dev", "home0");
    ip("-n", router, "link", "set", "home0", "up");
    ip("-n", namespace, "addr", "add", `${address}/24`, "dev", "eth0");
    for (const device of ["lo", "eth0"]) ip("-n", namespace, "link", "set", device, "up");
    ip("-n", namespace, "route", "add", "default", "via", "192.168.1.1");
    enableForwarding(router);
    nft(router, ROUTER_RULES);
    return { address, command: ["ip", "netns", "exec", namespace, BINARY] };
  }

  /** Gives a host another address on the same Ethernet. */
  readdress(index: number, address: string): void {
    const namespace = this.#namespaces[index + 1]!;
    ip("-n", namespace, "addr", "flush", "dev", "eth0");
    ip("-n", namespace, "addr", "add", `${address}/24`, "dev", "eth0");
    ip("-n", namespace, "route", "add", "default", "dev", "eth0");
  }

  [Symbol.dispose](): void {
    // Their interfaces go with them.
    for (const namespace of this.#namespaces.reverse()) ip("netns", "del", namespace);
    this.#namespaces.length = 0;
  }

  #addHost(namespace: string, number: number): void {
    this.#add(namespace);
    const address = `10.42.0.${number}`;
    const port = `port${number}`;
    ip("-n", namespace, "link", "add", "eth0", "type", "veth", "peer", "name", port, "netns", this.#bridge);
    ip("-n", this.#bridge, "link", "set", port, "master", "br0", "up");
    ip("-n", namespace, "link", "set", "lo", "up");
    ip("-n", namespace, "link", "set", "eth0", "up");
    ip("-n", namespace, "addr", "add", `${address}/24`, "dev", "eth0");
    // Multicast has to have a way out.
    ip("-n", namespace, "route", "add", "default", "dev", "eth0");
    this.hosts.push({ address, command: ["ip", "netns", "exec", namespace, BINARY] });
  }

  #add(namespace: string): void {
    ip("netns", "add", namespace);
    this.#namespaces.push(namespace);
  }
}
