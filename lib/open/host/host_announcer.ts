import { networkInterfaces } from "node:os";
import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Stats } from "../../dht/mod.ts";
import { defaultGateway, PortMapper } from "../../dht/port_mapping/mod.ts";
import { callDht } from "../../registry/mod.ts";
import { announcedKeyOf } from "./offer.ts";

/** How long the `dht` role repeats an announcement. It is limited so that those of a killed host end. */
const TTL_MS = 60 * MINUTE;
const RENEW_MS = TTL_MS / 2;

interface Announcement {
  readonly port: number;
  readonly atMs: number;
  /** Whether the DHT had no other node to store it. */
  readonly wasAlone: boolean;
}

/** Keeps the host's port announced in the DHT under the names of its offers, and forwarded by the router. */
export class HostAnnouncer {
  readonly #announced = new Map<string, Announcement>();
  #mapper: PortMapper | undefined;

  constructor(private readonly port: number, private readonly log: (line: string) => void) {}

  /** Announces the names that are new or due, and withdraws the others. Returns why callers may not arrive, if known. */
  async update(names: readonly string[]): Promise<string | undefined> {
    const stats = await callDht("stats", undefined, "uds");
    if (stats === undefined) {
      // A role that is deployed anew has forgotten them.
      this.#announced.clear();
      return "no dht runs on this machine, so nobody finds its offers. Run: cell deploy dht --lan";
    }
    // The role has a mapping only with `--public`, which is the owner's consent to ask the router.
    if (stats.mapping === undefined) await this.close();
    else this.#mapper ??= new PortMapper({ transport: "tcp", port: this.port, gateway: defaultGateway, log: this.log });
    const port = this.#mapper?.mapping?.port ?? this.port;
    for (const name of new Set(this.#announced.keys()).difference(new Set(names))) {
      await callDht("withdraw", { key: announcedKeyOf(name) }, "uds");
      this.#announced.delete(name);
    }
    for (const name of names) {
      const last = this.#announced.get(name);
      // The role repeats an announcement for its first neighbour too, but later than that neighbour's first call.
      const hasCompany = last?.wasAlone === true && stats.nodes > 0;
      if (!hasCompany && last?.port === port && performance.now() - last.atMs < RENEW_MS) continue;
      await callDht("announce", { key: announcedKeyOf(name), port, ttl_secs: TTL_MS / SECOND }, "uds");
      this.#announced.set(name, { port, atMs: performance.now(), wasAlone: stats.nodes === 0 });
    }
    return this.#mapper === undefined ? natWarning(stats, this.port) : undefined;
  }

  /** Releases the router's mapping. The announcements stay, because the next agent's host renews them. */
  async close(): Promise<void> {
    await this.#mapper?.close();
    this.#mapper = undefined;
  }
}

/** Warns if the DHT knows this machine only by addresses that are not its own. */
export function natWarning({ sockets }: Pick<Stats, "sockets">, port: number): string | undefined {
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? []).map(({ address }) => address);
  const seen = sockets.flatMap(({ address }) => address?.replace(/^\[|\]?:\d+$/g, "") ?? []);
  if (seen.length === 0 || seen.some((address) => own.includes(address))) return undefined;
  const advice = `Callers reach it only if that forwards TCP port ${port}`;
  return `the DHT sees this machine at ${seen[0]}, behind a router. ${advice}`;
}
