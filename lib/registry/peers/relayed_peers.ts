import { shuffle } from "../../base/mod.ts";
import { guestsAt, guestsKeyOf, isRelayed, portClient, readPortStatus, SEED } from "../../service/open_port/mod.ts";
import { dhtProviders } from "./dht_peers.ts";
import type { PeerSource } from "./peer_source.ts";

/** The maximum number of relays to ask, and of their guests to download from, since anybody can announce. */
const RELAYS_MAX = 8;
const PEERS_MAX = 8;

/** Returns `HOST:PORT/GUEST` for an author's hosts and seeds that only a relay reaches. */
export async function relayedAddresses(authority: string): Promise<string[]> {
  const announced = shuffle([...await dhtProviders(guestsKeyOf(authority), authority)], Math.random);
  const own = readPortStatus();
  const relays = [...own?.guestsOf.includes(authority) ? [own.address] : [], ...announced.slice(0, RELAYS_MAX)];
  // The DHT also names relays that are gone.
  return (await Promise.all(relays.map((relay) => guestsAt(relay, authority).catch(() => [])))).flat();
}

/**
 * Orders addresses so that each relay, and the direct addresses together, take turns. A relay can make guests up, and must
 * not push the others beyond a limit. It names vouched hosts first, so its order is kept. The rest is random, so that a
 * flood of false announcements cannot hide the same hosts every time.
 */
export function inTurns(addresses: readonly string[]): string[] {
  const direct = shuffle(addresses.filter((address) => !isRelayed(address)), Math.random);
  const byRelay = Map.groupBy(addresses.filter(isRelayed), (address) => address.split("/")[0]);
  return [direct, ...byRelay.values()].flatMap((group) => group.map((address, turn) => ({ address, turn })))
    .sort((a, b) => a.turn - b.turn).map(({ address }) => address);
}

/** Returns some of `relayedAddresses` as sources of items. */
export async function relayedPeers(authority: string): Promise<PeerSource[]> {
  return inTurns(await relayedAddresses(authority)).slice(0, PEERS_MAX).map((address) => ({
    name: `peer ${address}`,
    async *open(item, signal) {
      await using client = await portClient(address, SEED, signal);
      yield* client.stream("item", [item], { signal }) as AsyncIterable<Uint8Array>;
    },
  }));
}
