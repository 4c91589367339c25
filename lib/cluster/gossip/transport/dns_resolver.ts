import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { MINUTE, SECOND, setBounded } from "../../../base/mod.ts";

/** How long an answer of the DNS is used. */
const FRESH_MS = MINUTE;
/** How long a failed lookup is cached. */
const FAILED_MS = 10 * SECOND;
/** The maximum number of cached names. */
export const NAMES_MAX = 256;
/** The maximum number of concurrent lookups. */
export const LOOKUPS_MAX = 8;

interface Answer {
  readonly addresses: readonly string[];
  readonly untilMs: number;
}

/** Resolves a DNS name to its addresses; empty if it has none. */
export type Lookup = (name: string) => Promise<readonly string[]>;

/**
 * A DNS cache, so that sending a datagram never waits. While a name is being refreshed, its previous answer is used.
 */
export class DnsResolver {
  /** The cached answers, least recently looked up first. */
  readonly #answers = new Map<string, Answer>();
  readonly #underWay = new Map<string, Promise<readonly string[]>>();

  constructor(private readonly nowMs: () => number, private readonly ask: Lookup = askSystem) {}

  /** An IP address of `host`, or undefined while none is known. */
  now(host: string): string | undefined {
    if (isIP(host) !== 0) return host;
    const answer = this.#answers.get(host);
    if (answer === undefined || answer.untilMs <= this.nowMs()) void this.fresh(host);
    return answer?.addresses[0];
  }

  /** Looks up `host`, bypassing the cache. Returns no addresses if it has none, or if too many lookups are running. */
  fresh(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host]);
    const underWay = this.#underWay.get(host);
    if (underWay !== undefined) return underWay;
    if (this.#underWay.size >= LOOKUPS_MAX) return Promise.resolve([]);
    const asked = this.ask(host).catch(() => []).then((addresses) => this.#keep(host, addresses));
    this.#underWay.set(host, asked);
    return asked;
  }

  #keep(host: string, addresses: readonly string[]): readonly string[] {
    this.#underWay.delete(host);
    const before = this.#answers.get(host);
    const hasFailed = addresses.length === 0;
    // Keep the old addresses on failure, so that a DNS outage does not make a machine unreachable.
    const kept = hasFailed ? before?.addresses ?? [] : addresses;
    const untilMs = this.nowMs() + (hasFailed ? FAILED_MS : FRESH_MS);
    setBounded(this.#answers, host, { addresses: kept, untilMs }, NAMES_MAX);
    return addresses;
  }
}

/**
 * Resolves a name with the system's resolver. IPv4 addresses come first, since every gossip socket can send to them.
 */
async function askSystem(name: string): Promise<string[]> {
  const found = await lookup(name, { all: true });
  return found.sort((one, other) => one.family - other.family).map(({ address }) => address);
}
