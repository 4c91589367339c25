import { counted, MINUTE, Notifier, SECOND, toCellError } from "../../base/mod.ts";
import { offeredPackages } from "../../package/mod.ts";
import { storedAuthorities } from "../authors/mod.ts";
import { callDht } from "./dht_peers.ts";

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

/**
 * Announces each offered author's key and each offered package's hash through this machine's `dht` role, and withdraws
 * them when `signal` aborts. Each failure is logged once and retried.
 */
export async function announceToDht(port: number, signal: AbortSignal, log: (line: string) => void): Promise<void> {
  const announcedAtMs = new Map<string, number>();
  let lastLine = "";
  const tell = (line: string): void => {
    if (line !== lastLine) log(lastLine = line);
  };
  const withdrawAllBut = async (keys: readonly string[]): Promise<void> => {
    for (const key of new Set(announcedAtMs.keys()).difference(new Set(keys))) {
      await callDht("withdraw", { key }, "uds");
      announcedAtMs.delete(key);
    }
  };
  const announceAll = async (): Promise<void> => {
    const authors = storedAuthorities();
    const packages = offeredPackages();
    const keys = [...authors, ...packages].slice(0, ANNOUNCED_MAX);
    await withdrawAllBut(keys);
    for (const key of keys) {
      if (signal.aborted) return;
      if (performance.now() - (announcedAtMs.get(key) ?? -Infinity) < RENEW_MS) continue;
      if (await callDht("announce", { key, port, ttl_secs: TTL_MS / SECOND }, "uds") === undefined) {
        return tell("no DHT runs on this machine, so machines outside the cluster cannot find it yet: cell deploy dht");
      }
      announcedAtMs.set(key, performance.now());
    }
    tell(`announced in the DHT: ${counted(authors.length, "author")}, ${counted(packages.length, "package")}`);
  };
  const complain = (error: unknown) => tell(`warn: announcing in the DHT: ${toCellError(error).message}`);
  while (!signal.aborted) {
    await announceAll().catch(complain);
    await new Notifier().after(0, signal, POLL_MS);
  }
  await withdrawAllBut([]).catch(complain);
}
