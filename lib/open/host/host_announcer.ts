import { MINUTE } from "../../base/mod.ts";
import type { Stats } from "../../dht/mod.ts";
import { defaultGateway, PortMapper } from "../../dht/port_mapping/mod.ts";
import { announcePort, callDht } from "../../registry/mod.ts";

/** How long the `dht` role repeats an announcement. It is limited so that those of a killed host end. */
const TTL_MS = 60 * MINUTE;
const RENEW_MS = TTL_MS / 2;

interface Announcement {
  readonly port: number;
  readonly atMs: number;
  /** Whether the DHT had no other node to store it. */
  readonly wasAlone: boolean;
}

/** Keeps the host's port announced in the DHT under some keys, and forwarded by the router. */
export class HostAnnouncer {
  /** The state of the `dht` role at the last update; null if none runs. */
  dht: Stats | null | undefined;
  /** Whether no node has taken the last announcement. */
  isUnstored = false;
  readonly #announced = new Map<string, Announcement>();
  #mapper: PortMapper | undefined;

  constructor(private readonly port: number, private readonly log: (line: string) => void) {}

  /** Whether the router has promised to forward the port. */
  get isMapped(): boolean {
    return this.#mapper?.mapping !== undefined;
  }

  /** The number that strangers dial. */
  get outsidePort(): number {
    return this.#mapper?.mapping?.port ?? this.port;
  }

  /** Announces the keys that are new or due, and withdraws the others. */
  async update(keys: readonly string[]): Promise<void> {
    const stats = await callDht("stats", undefined, "uds");
    this.dht = stats ?? null;
    if (stats === undefined) {
      // A role that is deployed anew has forgotten them.
      this.#announced.clear();
      return;
    }
    // The role has a mapping only with `--public`, which is the owner's consent to ask the router.
    if (stats.mapping === undefined) await this.close();
    else this.#mapper ??= new PortMapper({ transport: "tcp", port: this.port, gateway: defaultGateway, log: this.log });
    const port = this.outsidePort;
    for (const key of new Set(this.#announced.keys()).difference(new Set(keys))) {
      await callDht("withdraw", { key }, "uds");
      this.#announced.delete(key);
    }
    for (const key of keys) {
      const last = this.#announced.get(key);
      // The role repeats an announcement for its first neighbour too, but later than that neighbour's first call.
      const hasCompany = last?.wasAlone === true && stats.nodes > 0;
      if (!hasCompany && last?.port === port && performance.now() - last.atMs < RENEW_MS) continue;
      await announcePort(key, port, TTL_MS).catch((error: unknown) => {
        this.isUnstored = true;
        throw error;
      });
      this.#announced.set(key, { port, atMs: performance.now(), wasAlone: stats.nodes === 0 });
    }
    this.isUnstored = false;
  }

  /** Releases the router's mapping. The announcements stay, because the next agent's host renews them. */
  async close(): Promise<void> {
    await this.#mapper?.close();
    this.#mapper = undefined;
  }
}
