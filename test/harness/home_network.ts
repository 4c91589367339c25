import { type LineQuality, startDelayRelay } from "./delay_relay.ts";
import { ROUTER_RULES } from "./emulated_lan.ts";
import { allowLowPorts, enableForwarding, ip, ipBatch, nft, uniqueNamespacePrefix } from "./network_namespaces.ts";

/** The machines that run Cell: the VPS, the boards behind the router, and a second VPS. Most tests leave the last two off. */
export const HOME_MACHINES = ["vps", "ann", "bob", "cid", "vps2"] as const;
export type HomeMachine = (typeof HOME_MACHINES)[number];

/** The address of each machine's interface. The public ones are reserved for documentation (RFC 5737). */
export const ADDRESSES: Readonly<Record<HomeMachine, string>> = {
  vps: "203.0.113.7",
  ann: "192.168.1.11",
  bob: "192.168.1.12",
  cid: "192.168.1.13",
  vps2: "203.0.113.17",
};
/** The address of the data center's gateway, where tests run the servers and the clients of the internet. */
export const INTERNET_ADDRESS = "203.0.113.1";
/** The floating IP that the VPS can be given. */
export const SECOND_VPS_ADDRESS = "203.0.113.8";

/** The public address that the data center translates to the VPS's own. It leads nowhere from the VPS itself. */
export const TRANSLATED_VPS_ADDRESS = "203.0.113.99";
/** The address that the VPS has on a stage with IPv6. */
export const VPS_IPV6_ADDRESS = "2001:db8:1::7";

const TRANSLATION = `table ip cloud {
  chain in { type nat hook prerouting priority -100; iifname "site0" ip daddr ${TRANSLATED_VPS_ADDRESS} dnat to ${ADDRESSES.vps}; };
}`;
/** What a home router does with IPv6: it translates nothing, and lets only answers in. */
const IPV6_FIREWALL = `table ip6 home {
  chain through { type filter hook forward priority 0; policy drop; ct state established,related accept; iifname "home0" accept; };
}`;
/** The addresses of IPv6 (RFC 3849) of each part, by interface, and its gateway. */
const IPV6: Readonly<Record<string, { readonly addresses: Record<string, string>; readonly gateway: string }>> = {
  vps: { addresses: { eth0: VPS_IPV6_ADDRESS }, gateway: "2001:db8:1::1" },
  vps2: { addresses: { eth0: "2001:db8:1::17" }, gateway: "2001:db8:1::1" },
  datacenter: { addresses: { br0: "2001:db8:1::1", site0: "2001:db8:9::1" }, gateway: "2001:db8:9::2" },
  provider: { addresses: { br0: "2001:db8:2::1", site1: "2001:db8:9::2" }, gateway: "2001:db8:9::1" },
  router: { addresses: { eth0: "2001:db8:2::2", home0: "2001:db8:3::1" }, gateway: "2001:db8:2::1" },
  ann: { addresses: { eth0: "2001:db8:3::11" }, gateway: "2001:db8:3::1" },
  bob: { addresses: { eth0: "2001:db8:3::12" }, gateway: "2001:db8:3::1" },
  cid: { addresses: { eth0: "2001:db8:3::13" }, gateway: "2001:db8:3::1" },
};

/** The namespaces that never go off: the data center's gateway, the home's provider, and the switch of the home. */
type Fixed = "datacenter" | "provider" | "switch";

/**
 * The network of the home stage, in network namespaces. Needs root.
 *
 *     vps  ─┬─ datacenter ══ provider ── router (NAT) ── switch ─┬─ ann
 *     vps2 ─┘             delay                                  └─ bob
 *
 * A machine that is switched on gets a new namespace. So its kernel has forgotten all connections, as after a real boot.
 */
export class HomeNetwork implements AsyncDisposable {
  readonly #prefix = uniqueNamespacePrefix();
  readonly #existing = new Set<string>();
  #relay: AsyncDisposable | undefined;
  /** The last byte of the router's public address. */
  #routerNumber = 20;
  #hasSecondAddress = false;

  private constructor(private readonly hasIpv6: boolean) {}

  /** The router and `machines` are switched on. `rttMs` is the round trip between the VPS and the home, and `quality` needs one. */
  static async build(
    machines: readonly HomeMachine[],
    rttMs: number,
    hasIpv6: boolean,
    quality: LineQuality = {},
  ): Promise<HomeNetwork> {
    const network = new HomeNetwork(hasIpv6);
    try {
      await network.#buildFixedParts(rttMs, quality);
      for (const device of ["router", ...machines] as const) network.switchOn(device);
      return network;
    } catch (error) {
      await network[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The file that nsenter(1) needs to enter a machine's network. It exists while the machine is on. */
  namespacePath(machine: HomeMachine | "datacenter"): string {
    return `/run/netns/${this.#name(machine)}`;
  }

  isOn(device: HomeMachine | "router"): boolean {
    return this.#existing.has(device);
  }

  switchOn(device: HomeMachine | "router"): void {
    this.#add(device);
    if (device === "router") return this.#setUpRouter();
    const [uplink, gateway] = isVps(device)
      ? ["datacenter", INTERNET_ADDRESS] as const
      : ["switch", "192.168.1.1"] as const;
    this.#plug(device, "eth0", uplink);
    ipBatch(this.#name(device), [`addr add ${ADDRESSES[device]}/24 dev eth0`, `route add default via ${gateway}`]);
    if (isVps(device)) allowLowPorts(this.#name(device));
    if (device === "vps" && this.#hasSecondAddress) this.#addSecondAddress();
    if (this.hasIpv6) this.#addIpv6(device);
  }

  /** Cuts the cables at once: whatever still runs on the machine cannot say goodbye. */
  switchOff(device: HomeMachine | "router"): void {
    ipBatch(this.#name(device), ["link del eth0", ...(device === "router" ? ["link del home0"] : [])]);
    // The switch is a part of the router, so the boards lose their link.
    if (device === "router") this.#setBoardPorts("down");
    ip("netns", "del", this.#name(device));
    this.#existing.delete(device);
  }

  /** Drops all packets between a machine and the others, until the result is disposed of. */
  isolate(machine: HomeMachine): Disposable {
    const namespace = this.#name(machine);
    const chain = (hook: string, match: string): string =>
      `chain ${hook} { type filter hook ${hook} priority 0; ${match} "eth0" drop; };`;
    nft(namespace, `table inet cut { ${chain("input", "iifname")} ${chain("output", "oifname")} }`);
    return { [Symbol.dispose]: () => nft(namespace, "delete table inet cut") };
  }

  /** Drops all packets between the home and the internet, until the result is disposed of. */
  cutLine(): Disposable {
    const provider = this.#name("provider");
    nft(provider, "table inet cut { chain through { type filter hook forward priority 0; drop; }; }");
    return { [Symbol.dispose]: () => nft(provider, "delete table inet cut") };
  }

  /** The provider gives the router another public address. The router forgets all connections. */
  changePublicAddress(): void {
    this.#routerNumber = this.#routerNumber % 200 + 21;
    if (!this.isOn("router")) return;
    ip("-n", this.#name("router"), "addr", "flush", "dev", "eth0");
    this.#addPublicAddress();
  }

  /** Gives the VPS a floating IP beside its first address, also for later boots. */
  giveVpsSecondAddress(): void {
    if (!this.#hasSecondAddress && this.isOn("vps")) this.#addSecondAddress();
    this.#hasSecondAddress = true;
  }

  /** Makes the firewall of a machine refuse connections to a TCP port, until the result is disposed of. */
  closePort(machine: HomeMachine, port: number): Disposable {
    const table = `table inet closed${port}`;
    const rule = `tcp dport ${port} reject with tcp reset`;
    nft(this.#name(machine), `${table} { chain in { type filter hook input priority 0; ${rule}; }; }`);
    return { [Symbol.dispose]: () => nft(this.#name(machine), `delete ${table}`) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#relay?.[Symbol.asyncDispose]();
    for (const part of this.#existing) ip("netns", "del", this.#name(part));
    this.#existing.clear();
  }

  async #buildFixedParts(rttMs: number, quality: LineQuality): Promise<void> {
    for (const part of ["datacenter", "provider", "switch"] as const) {
      this.#add(part);
      ipBatch(this.#name(part), ["link add br0 type bridge mcast_snooping 0", "link set br0 up"]);
    }
    const datacenter = this.#name("datacenter");
    const provider = this.#name("provider");
    if (rttMs === 0) ip("-n", datacenter, "link", "add", "site0", "type", "veth", "peer", "name", "site1");
    else this.#relay = await startDelayRelay(datacenter, [[0, rttMs], [rttMs, 0]], quality);
    ip("-n", datacenter, "link", "set", "site1", "netns", provider);
    const subnets = ["203.0.113", "198.51.100"];
    [datacenter, provider].forEach((namespace, site) => {
      enableForwarding(namespace);
      ipBatch(namespace, [
        `link set br0 address 02:00:00:00:01:0${site}`,
        `addr add ${subnets[site]}.1/24 dev br0`,
        `addr add 192.0.2.${site + 1}/24 dev site${site}`,
        `link set site${site} txqueuelen 10000 up`,
        `route add ${subnets[1 - site]}.0/24 via 192.0.2.${2 - site}`,
        // The internet drops packets for private addresses without a word.
        "route add blackhole default",
      ]);
      // It is as silent about a machine that is off.
      nft(namespace, "table ip silent { chain out { type filter hook output priority 0; ip protocol icmp drop; }; }");
    });
    nft(datacenter, TRANSLATION);
    if (!this.hasIpv6) return;
    for (const part of ["datacenter", "provider"] as const) this.#addIpv6(part);
    ip("-n", provider, "route", "add", "2001:db8:3::/64", "via", "2001:db8:2::2");
  }

  #setUpRouter(): void {
    const router = this.#name("router");
    enableForwarding(router);
    nft(router, ROUTER_RULES);
    this.#plug("router", "eth0", "provider");
    this.#plug("router", "home0", "switch");
    ip("-n", router, "addr", "add", "192.168.1.1/24", "dev", "home0");
    this.#addPublicAddress();
    this.#setBoardPorts("up");
    if (!this.hasIpv6) return;
    nft(router, IPV6_FIREWALL);
    this.#addIpv6("router");
  }

  #addIpv6(part: HomeMachine | "router" | Fixed): void {
    const { addresses, gateway } = IPV6[part]!;
    const adds = Object.entries(addresses).map(([name, address]) => `addr add ${address}/64 dev ${name} nodad`);
    ipBatch(this.#name(part), [...adds, `route add ::/0 via ${gateway}`]);
    if (adds.length === 1) return;
    ip("netns", "exec", this.#name(part), "sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/all/forwarding");
  }

  #addPublicAddress(): void {
    const address = `198.51.100.${this.#routerNumber}`;
    ipBatch(this.#name("router"), [`addr add ${address}/24 dev eth0`, "route add default via 198.51.100.1"]);
  }

  #addSecondAddress(): void {
    ip("-n", this.#name("vps"), "addr", "add", `${SECOND_VPS_ADDRESS}/32`, "dev", "eth0");
  }

  #setBoardPorts(state: "up" | "down"): void {
    const boards = HOME_MACHINES.filter((machine) => !isVps(machine) && this.isOn(machine));
    ipBatch(this.#name("switch"), boards.map((board) => `link set to-${board} ${state}`));
  }

  /** Connects an interface of a device to the bridge of `uplink`. Its hardware address is the same after each boot. */
  #plug(device: HomeMachine | "router", name: string, uplink: Fixed): void {
    const hardware = `02:00:00:00:00:0${["router", ...HOME_MACHINES].indexOf(device) + 1}`;
    const port = `to-${device}`;
    ipBatch(this.#name(device), [
      `link add ${name} address ${hardware} type veth peer name ${port} netns ${this.#name(uplink)}`,
      `link set ${name} up`,
    ]);
    const hasPower = uplink !== "switch" || this.isOn("router");
    ip("-n", this.#name(uplink), "link", "set", port, "master", "br0", hasPower ? "up" : "down");
  }

  #add(part: HomeMachine | "router" | Fixed): void {
    ip("netns", "add", this.#name(part));
    this.#existing.add(part);
    ip("-n", this.#name(part), "link", "set", "lo", "up");
  }

  #name(part: string): string {
    return `${this.#prefix}-${part}`;
  }
}

function isVps(machine: HomeMachine): boolean {
  return machine === "vps" || machine === "vps2";
}
