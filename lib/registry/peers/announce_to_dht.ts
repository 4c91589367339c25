import { counted, MINUTE, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import { offeredPackages } from "../../package/mod.ts";
import { storedAuthorities } from "../authors/mod.ts";
import { announcePort, callDht } from "./dht_peers.ts";

/** How often the server checks for new packages, and for a newly started `dht` role. */
const POLL_MS = 2 * SECOND;
/**
 * How long the `dht` role keeps repeating an announcement of `cell registry serve`. It is limited so that announcements
 * expire if that server is killed.
 */
const TTL_MS = 60 * MINUTE;
const RENEW_MS = TTL_MS / 2;
/**
 * The maximum number of author keys and package hashes that `cell registry serve` announces in the DHT, authors first.
 * The `dht` role holds 10,000 publications of all kinds.
 */
const ANNOUNCED_MAX = 4000;

/** The keys under which a machine announces its item server. */
interface Announced {
  readonly authors: readonly string[];
  readonly packages: readonly string[];
}

/**
 * Announces each offered author's key and each offered package's hash through this machine's `dht` role, and withdraws
 * them when `signal` aborts. Each failure is logged once and retried.
 */
export async function announceToDht(port: number, signal: AbortSignal, log: (line: string) => void): Promise<void> {
  const announcements = new DhtAnnouncements(port, log);
  while (!signal.aborted) {
    await announcements.update(() => ({ authors: storedAuthorities(), packages: offeredPackages() }), signal);
    await new Notifier().after(0, signal, POLL_MS);
  }
  await announcements.withdraw();
}

/** The announcements of one item server at this machine's `dht` role. A failure is logged once, and never thrown. */
export class DhtAnnouncements {
  readonly #announcedAtMs = new Map<string, number>();
  #lastLine = "";
  /** Whether the DHT had no other node to store the announcements. */
  #wasAlone = false;

  constructor(private readonly port: number, private readonly log: (line: string) => void) {}

  /** Announces the new keys, renews the old ones, and withdraws all others. */
  update(offered: () => Announced, signal: AbortSignal): Promise<void> {
    return this.#update(offered, signal).catch((error: unknown) => this.#complain(error));
  }

  withdraw(): Promise<void> {
    return this.#withdrawAllBut([]).catch((error: unknown) => this.#complain(error));
  }

  async #update(offered: () => Announced, signal: AbortSignal): Promise<void> {
    const { authors, packages } = offered();
    const keys = [...authors, ...packages].slice(0, ANNOUNCED_MAX);
    await this.#withdrawAllBut(keys);
    const isAlone = (await callDht("stats", undefined, "uds"))?.nodes === 0;
    if (this.#wasAlone && !isAlone) {
      for (const key of this.#announcedAtMs.keys()) this.#announcedAtMs.set(key, -Infinity);
    }
    this.#wasAlone = isAlone;
    for (const key of keys) {
      if (signal.aborted) return;
      if (performance.now() - (this.#announcedAtMs.get(key) ?? -Infinity) < RENEW_MS) continue;
      if (!await announcePort(key, this.port, TTL_MS)) {
        return this.#tell(
          "no DHT runs on this machine, so machines outside the cluster cannot find it yet: cell deploy dht",
        );
      }
      this.#announcedAtMs.set(key, performance.now());
    }
    if (isAlone) {
      return this.#tell("the DHT knows no other node, so none has stored this machine's address yet: cell dht stats");
    }
    this.#tell(`announced in the DHT: ${counted(authors.length, "author")}, ${counted(packages.length, "package")}`);
  }

  async #withdrawAllBut(keys: readonly string[]): Promise<void> {
    for (const key of new Set(this.#announcedAtMs.keys()).difference(new Set(keys))) {
      await callDht("withdraw", { key }, "uds");
      this.#announcedAtMs.delete(key);
    }
  }

  #complain(error: unknown): void {
    this.#tell(`warn: announcing in the DHT: ${toCellError(error).message}`);
  }

  #tell(line: string): void {
    if (line !== this.#lastLine) this.log(this.#lastLine = line);
  }
}
