import { SECOND } from "../../base/mod.ts";
import { networkOf, type RemotePeer, type StreamLink } from "../../net/mod.ts";
import { dialTls } from "../../net/tls/mod.ts";
import { createClient, type RpcClient } from "../../rpc/mod.ts";
import { loadRelay } from "../network/mod.ts";
import { RELAY, RELAY_SCHEMA, SEED, SEED_SCHEMA } from "./port_schemas.ts";

/** A false announcement delays an error, and the end of a script, by this time at most, and a false relay by twice that. */
const DIAL_MS_MAX = 3 * SECOND;
/** The time that a relay has for its list of guests. The DHT also names relays that are gone. */
const GUESTS_MS_MAX = 2 * SECOND;

/** Whether an address has the form `HOST:PORT/GUEST`. */
export function isRelayed(address: string): boolean {
  return address.includes("/");
}

/** The unit in which hosts are dropped. A relay can make guests up, so all of them count as one, apart from itself. */
export function networkOfHost(address: string): string {
  return `${networkOf(split(address).host)}${isRelayed(address) ? "/guests" : ""}`;
}

/**
 * Connects to the port at `HOST:PORT` or `HOST:PORT/GUEST`, and asks for a name unless `assertKey` throws for its key. The
 * link's peer has that key as its `cluster`. Throws like `dialTls`.
 */
export async function dialPort(
  address: string,
  asksFor: string,
  signal: AbortSignal,
  assertKey: (publicKey: Uint8Array) => void = () => {},
): Promise<StreamLink<RemotePeer>> {
  const { direct, guest, host, port } = split(address);
  const options = { host, port, trust: { assertKey, asksFor }, timeoutMs: DIAL_MS_MAX, signal };
  if (guest === undefined) return await dialTls(options);
  const { relayedPipe } = await loadRelay();
  const { pipe, ...carried } = relayedPipe(await dialPort(direct, RELAY, signal), direct, guest);
  return Object.assign(await dialTls({ ...options, pipe }), carried);
}

/** Connects to the seed or the relay at an address. Neither is trusted, so any key will do. Throws like `dialTls`. */
export async function portClient(
  address: string,
  name: typeof SEED | typeof RELAY,
  signal: AbortSignal,
  assertKey?: (publicKey: Uint8Array) => void,
): Promise<RpcClient> {
  const schema = name === SEED ? SEED_SCHEMA : RELAY_SCHEMA;
  return createClient(await dialPort(address, name, signal, assertKey), {
    schema,
    service: `the ${name} at ${address}`,
  });
}

/** Returns the addresses of an author's machines that are guests of a relay. Throws if that does not answer. */
export async function guestsAt(relay: string, authority: string): Promise<string[]> {
  const signal = AbortSignal.timeout(GUESTS_MS_MAX);
  await using client = await portClient(relay, RELAY, signal);
  return (await client.call("guests", [authority], { signal }) as string[]).map((guest) => `${relay}/${guest}`);
}

function split(address: string): { direct: string; guest: string | undefined; host: string; port: number } {
  const [direct = "", guest] = address.split("/");
  const colon = direct.lastIndexOf(":");
  return { direct, guest, host: direct.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(direct.slice(colon + 1)) };
}
