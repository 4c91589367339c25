import { CellError, MINUTE, SECOND, setBounded, toCellError } from "../../base/mod.ts";
import type * as Dht from "../../dht/role_api.ts";
import DHT_SCHEMA from "../../dht/role_schema.json" with { type: "json" };
import { isServiceNotFound } from "../../rpc/routing/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { connectService } from "../../service/mod.ts";
import type { PeerSource } from "./peer_source.ts";

/** The path below which `cell registry serve` offers items. */
export const ITEMS_PATH = "/cell/registry/1/";

/** The maximum number of announced addresses to ask, since anybody can announce. */
const DHT_PEERS_MAX = 20;
/** The timeout of a DHT call. It is long because rate limits slow down a small network. */
const DHT_CALL_MS_MAX = 1 * MINUTE;

/**
 * All lookups of one key end at the same 20 nodes, and each of its seeds asks again and again. So a process reuses an
 * answer with at least `LARGE_SWARM` addresses for this time.
 */
export const LARGE_SWARM_MS = 15 * MINUTE;
const LARGE_SWARM = 2 * DHT_PEERS_MAX;
const LARGE_SWARMS_MAX = 256;
const largeSwarms = new Map<string, { readonly addresses: readonly string[]; readonly atMs: number }>();

/**
 * Returns the peers that have announced an author's key or a package's hash in the DHT. Empty if no `dht` role runs.
 */
export async function dhtPeers(key: string): Promise<PeerSource[]> {
  const addresses = await dhtProviders(key);
  // Shuffle, so that a flood of false announcements cannot hide the same peers every time.
  const shuffled = addresses.map((address) => ({ address, place: Math.random() })).sort((a, b) => a.place - b.place);
  return shuffled.slice(0, DHT_PEERS_MAX).map(({ address }) => httpPeer(address));
}

/** Returns the addresses that are announced under `key`. `swarm` is the key whose providers all make this lookup. */
export async function dhtProviders(key: string, swarm: string = key): Promise<readonly string[]> {
  const fresh = (key: string): readonly string[] | undefined => {
    const known = largeSwarms.get(key);
    return known !== undefined && performance.now() - known.atMs < LARGE_SWARM_MS ? known.addresses : undefined;
  };
  const known = fresh(key);
  if (known !== undefined) return known;
  const addresses = await callDht("providers", { key }, "auto") ?? [];
  if (addresses.length >= LARGE_SWARM || (addresses.length > 0 && fresh(swarm) !== undefined)) {
    setBounded(largeSwarms, key, { addresses, atMs: performance.now() }, LARGE_SWARMS_MAX);
  }
  return addresses;
}

/** Returns the client for a peer that runs `cell registry serve` at HOST:PORT. */
export function httpPeer(address: string): PeerSource {
  return {
    name: `peer ${address}`,
    async *open(item, signal) {
      // A redirect would let an unauthenticated peer send this node to any address, and compression would allow a
      // response of any size.
      const options = { signal, redirect: "manual", decompress: false } as const;
      const response = await fetch(`http://${address}${ITEMS_PATH}${item}`, options).catch((error: unknown) => {
        throw toCellError(error, "UNAVAILABLE");
      });
      if (response.status !== 200) {
        throw new CellError(response.status === 404 ? "NOT_FOUND" : "UNAVAILABLE", `it answers ${response.status}`);
      }
      yield* response.body ?? [];
    },
  };
}

/** Whether the role `dht` runs on this machine. */
export async function hasDht(): Promise<boolean> {
  return await callDht("stats", undefined, "uds") !== undefined;
}

/** Throws UNAVAILABLE if no other node answers. The role would answer a lookup of a real key from its own copy. */
async function assertDhtAnswers(transport: "auto" | "uds"): Promise<void> {
  await callDht("providers", { key: crypto.randomUUID() }, transport);
}

/** Says why the running role `dht` can neither store nor find anything at another node; undefined if it can. */
export async function whyDhtIsAlone(transport: "auto" | "uds"): Promise<string | undefined> {
  const advice = "Check its --bootstrap or --lan, and that UDP passes the firewalls. See: cell dht stats";
  if ((await callDht("stats", undefined, transport))?.nodes === 0) return `the dht knows no other node. ${advice}`;
  return await assertDhtAnswers(transport).then(() => undefined, () => `no other node of the DHT answers. ${advice}`);
}

/**
 * Announces a port through this machine's role `dht`. Returns false if none runs. Throws UNAVAILABLE if the role knows
 * other nodes, and none of them answers.
 */
export async function announcePort(key: string, port: number, ttlMs: number): Promise<boolean> {
  const announced = await callDht("announce", { key, port, ttl_secs: ttlMs / SECOND }, "uds");
  // One copy may be the role's own.
  if (announced?.copies === 1 && (await callDht("stats", undefined, "uds"))?.nodes !== 0) await assertDhtAnswers("uds");
  return announced !== undefined;
}

/** Calls the role `dht`; undefined if none runs. The transport "uds" keeps the call on this machine. */
export async function callDht<Method extends "providers" | "announce" | "withdraw" | "stats">(
  method: Method,
  request: Parameters<typeof Dht[Method]>[0],
  transport: "auto" | "uds",
): Promise<Awaited<ReturnType<typeof Dht[Method]>> | undefined> {
  const dht = await connectService("dht", { schema: DHT_SCHEMA as Schema, transport }).catch((error: unknown) => {
    if (!isServiceNotFound(toCellError(error))) throw error;
  });
  if (dht === undefined) return undefined;
  try {
    return await dht.call(method, request === undefined ? [] : [request], { timeoutMs: DHT_CALL_MS_MAX }) as Awaited<
      ReturnType<typeof Dht[Method]>
    >;
  } finally {
    await dht.close();
  }
}
