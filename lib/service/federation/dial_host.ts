import { formatPublicKey, notStartedError } from "../../base/mod.ts";
import type { StreamLink } from "../../net/mod.ts";

/** A connection to a host that has proved its key. */
export interface HostLink {
  readonly key: string;
  readonly link: StreamLink;
}

/** Connects to HOST:PORT or HOST:PORT/GUEST, and asks for the service `name` if `accepts` the host's key. Throws like `dialTls`. */
export type DialHost = (
  address: string,
  name: string,
  accepts: (key: string) => boolean,
  signal: AbortSignal,
) => Promise<HostLink>;

/** Dials over TLS, without a certificate. */
export const dialHost: DialHost = async (address, name, accepts, signal) => {
  const { dialPort } = await import("../open_port/mod.ts");
  const assertKey = (publicKey: Uint8Array): void => {
    const key = formatPublicKey(publicKey);
    if (accepts(key)) return;
    const advice = `If it should, the author runs: cell registry vouch ${name.split("/")[1]} ${key} --for 1y`;
    throw notStartedError("UNAUTHENTICATED", `the author does not vouch for the host at ${address}. ${advice}`);
  };
  const link = await dialPort(address, name, signal, assertKey);
  return { key: link.peer.cluster, link };
};
