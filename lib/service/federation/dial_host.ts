import { formatPublicKey, notStartedError, SECOND } from "../../base/mod.ts";
import type { StreamLink } from "../../net/mod.ts";

/** A false announcement delays an error, and the end of a script, by this time at most. */
const DIAL_MS_MAX = 3 * SECOND;

/** A connection to a host that has proved its key. */
export interface HostLink {
  readonly key: string;
  readonly link: StreamLink;
}

/** Connects to HOST:PORT, and asks for the service `name` if `accepts` the host's key. Throws like `dialTls`. */
export type DialHost = (
  address: string,
  name: string,
  accepts: (key: string) => boolean,
  signal: AbortSignal,
) => Promise<HostLink>;

/** Dials over TLS, without a certificate. */
export const dialHost: DialHost = async (address, name, accepts, signal) => {
  const { dialTls } = await import("../../net/tls/mod.ts");
  const colon = address.lastIndexOf(":");
  const assertKey = (publicKey: Uint8Array): void => {
    const key = formatPublicKey(publicKey);
    if (accepts(key)) return;
    const advice = `If it should, the author runs: cell registry vouch ${name.split("/")[1]} ${key} --for 1y`;
    throw notStartedError("UNAUTHENTICATED", `the author does not vouch for the host at ${address}. ${advice}`);
  };
  const link = await dialTls({
    host: address.slice(0, colon).replace(/^\[|\]$/g, ""),
    port: Number(address.slice(colon + 1)),
    trust: { assertKey, asksFor: name },
    timeoutMs: DIAL_MS_MAX,
    signal,
  });
  return { key: link.peer.cluster, link };
};
