import { notStartedError, parsePublicKey, toCellError } from "../../base/mod.ts";
import { fingerprintOf, shortId } from "../../net/identity/mod.ts";
import { type Dial, type DialCandidate, type Link, staggeredDial } from "../../net/mod.ts";
import { dialTls } from "../../net/tls/mod.ts";
import type { TransportChoice } from "../../rpc/routing/mod.ts";
import { loadRelay, localAgent, type NetworkDialer, offlineError, routesOf } from "../network/mod.ts";
import type { ForeignName } from "./foreign_name.ts";
import type { RecordedInstance } from "./service_record.ts";

/** Connects to an instance of another cluster, directly or through one of `relays`. Throws as `staggeredDial`. */
export async function dialForeign(
  { service, cluster }: ForeignName,
  { nodeId: node, instance, endpoints }: RecordedInstance,
  relays: readonly string[],
  choice: TransportChoice,
  dialer: NetworkDialer,
): Promise<Link> {
  if (choice !== "auto" && choice !== "tls") {
    const message = `connecting to ${service} of another cluster: only the transport tls leads there, not ${choice}`;
    throw notStartedError("FAILED_PRECONDITION", message);
  }
  const state = localAgent().state();
  if (state !== "online") throw offlineError(service, state);
  const own = await dialer.credentials();
  await own.ready();
  const credentials = () => {
    const { credentials } = own.certificate!;
    return { ...credentials, chainPem: credentials.chainPem + credentials.authorityPem };
  };
  const trust = { authorityFingerprint: fingerprintOf(parsePublicKey(cluster)) };
  const expect = { node, service, instance };
  return await dialAny(
    routesOf([...endpoints, ...relays], "tls"),
    async ({ transport, host, port }, signal, onConnected) => {
      const options = { host, port, credentials, trust, signal };
      if (transport === "tls") return await dialTls({ ...options, expect, onConnected });
      const { relayedPipe } = await loadRelay();
      const { pipe, ...carried } = relayedPipe(await dialTls(options), shortId(node), instance, node);
      return Object.assign(await dialTls({ ...options, expect, pipe }), { ...carried, transport: "relay" as const });
    },
    `${instance} of the cluster ${cluster}`,
  );
}

/**
 * Like `staggeredDial`, but if every route refuses, it reports only the last refusal. A cluster without access gets the
 * same one on each.
 */
async function dialAny(
  routes: readonly DialCandidate[],
  dial: Dial<DialCandidate, Link>,
  target: string,
): Promise<Link> {
  const refusals = new Map<DialCandidate, unknown>();
  const noting: typeof dial = (route, ...rest) =>
    dial(route, ...rest).catch((error: unknown) => {
      if (toCellError(error).code === "UNAUTHENTICATED") refusals.set(route, error);
      throw error;
    });
  try {
    return await staggeredDial(routes, noting, { target });
  } catch (error) {
    throw routes.every((route) => refusals.has(route)) ? refusals.get(routes.at(-1)!) ?? error : error;
  }
}
