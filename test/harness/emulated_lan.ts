import { execFileSync } from "node:child_process";
import { noteMissing, skipsWithout } from "../../lib/base/testing/mod.ts";
import { BINARY } from "./isolated_machine.ts";

/** Network namespaces of the tests have names that nobody else's have. */
const PREFIX = "celltest";

/** Why this process cannot make networks of its own; undefined when it can. For root with CI=true it throws instead. */
export function whyNoLan(): string | undefined {
  if (process.geteuid?.() !== 0) {
    noteMissing("root (for network namespaces)");
    return "network namespaces need root";
  }
  if (Bun.which("ip") === null) return excuse("ip", "ip is not installed");
  const probe = `${PREFIX}-${process.pid}-probe`;
  try {
    ip("netns", "add", probe);
    ip("netns", "del", probe);
    return undefined;
  } catch (error) {
    return excuse(
      "network namespaces",
      `network namespaces cannot be made here: ${(error as Error).message.split("\n")[0]}`,
    );
  }
}

/** Why this process cannot make a router; undefined when it can. For root with CI=true it throws instead. */
export function whyNoRouter(): string | undefined {
  return whyNoLan() ?? (Bun.which("nft") === null ? excuse("nft", "nft is not installed") : undefined);
}

function excuse(need: string, why: string): string {
  if (!skipsWithout(need)) throw new Error(`tests with networks of their own have to run: ${why}`);
  return why;
}

/** A home router: it gives each connection a port by chance, and lets nothing in that was not asked for. */
const ROUTER_RULES = `
table ip home {
  chain out { type nat hook postrouting priority 100; oifname "eth0" masquerade random; }
  chain in { type filter hook input priority 0; policy drop; }
  chain through { type filter hook forward priority 0; policy drop; ct state established,related accept; iifname "home0" accept; }
}`;

/** One machine of a `Lan`. */
export interface LanHost {
  readonly address: string;
  /** Runs the binary under test on it: `command` of `Machine.cell`. */
  readonly command: string[];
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
    const id = `${PREFIX}-${process.pid}-${Math.random().toString(36).slice(2, 6)}`;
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
    const nft = (input: string) =>
      void execFileSync("ip", ["netns", "exec", this.#namespaces[index + 1]!, "nft", "-f", "-"], { input });
    const table = `table ip wall${this.#walls++}`;
    nft(`${table} {\n chain in {\n type filter hook input priority 0\n ${packets} drop\n }\n}`);
    return { [Symbol.dispose]: () => nft(`delete ${table}`) };
  }

  /** Limits what a host sends to a rate of tc(8), such as "1mbit". */
  throttle(index: number, rate: string): void {
    const queue = ["root", "tbf", "rate", rate, "burst", "16kb", "latency", "100ms"];
    execFileSync("tc", ["-n", this.#namespaces[index + 1]!, "qdisc", "add", "dev", "eth0", ...queue]);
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
    ip("netns", "exec", router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward");
    execFileSync("ip", ["netns", "exec", router, "nft", "-f", "-"], { input: ROUTER_RULES.replaceAll("; }", ";\n}") });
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

function ip(...args: string[]): void {
  execFileSync("ip", args, { stdio: ["ignore", "ignore", "pipe"] });
}
