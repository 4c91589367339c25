import { type LineQuality, startDelayRelay, whyNoDelayRelay } from "./delay_relay.ts";
import type { LanHost } from "./emulated_lan.ts";
import { BINARY } from "./isolated_machine.ts";
import { ip, ipBatch, uniqueNamespacePrefix, whyNoLan } from "./network_namespaces.ts";

/** Why this process cannot make a `Wan`; undefined when it can. */
export function whyNoWan(): string | undefined {
  return whyNoDelayRelay() ?? whyNoLan();
}

/** Hosts in network namespaces of their own, whose packets are delayed by `delay_relay.ts`. Needs root. */
export class Wan implements AsyncDisposable {
  readonly hosts: LanHost[] = [];
  readonly #id = uniqueNamespacePrefix();
  readonly #namespaces: string[] = [];
  #relay: AsyncDisposable | undefined;

  private constructor() {}

  /** A host for each row of the matrix of round trips. */
  static async start(rttsMs: readonly (readonly number[])[], quality: LineQuality = {}): Promise<Wan> {
    const wan = new Wan();
    try {
      await wan.#build(rttsMs, quality);
      return wan;
    } catch (error) {
      await wan[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** `command`, to be run on a host. */
  on(site: number, command: readonly string[]): string[] {
    return ["ip", "netns", "exec", `${this.#id}-${site}`, ...command];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#relay?.[Symbol.asyncDispose]();
    for (const namespace of this.#namespaces.splice(0)) ip("netns", "del", namespace);
  }

  async #build(rttsMs: readonly (readonly number[])[], quality: LineQuality): Promise<void> {
    const hub = this.#add("hub");
    this.#relay = await startDelayRelay(hub, rttsMs, quality);
    for (const site of rttsMs.keys()) {
      const namespace = this.#add(`${site}`);
      const device = `site${site}`;
      const address = `10.43.0.${site + 1}`;
      ip("-n", hub, "link", "set", device, "netns", namespace);
      ipBatch(namespace, [
        `addr add ${address}/24 dev ${device} noprefixroute`,
        "link set lo up",
        `link set ${device} txqueuelen 10000 up`,
        // Cubic is the default of most kernels, whatever this one has.
        `route add 10.43.0.0/24 dev ${device} congctl cubic`,
      ]);
      this.hosts.push({ address, command: this.on(site, [BINARY]) });
    }
  }

  #add(name: string): string {
    const namespace = `${this.#id}-${name}`;
    ip("netns", "add", namespace);
    this.#namespaces.push(namespace);
    return namespace;
  }
}
