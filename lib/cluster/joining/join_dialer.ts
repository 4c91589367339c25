import { CellError, SECOND } from "../../base/mod.ts";
import { seekCluster } from "../gossip/mod.ts";
import { type NetworkSettings, NUCLEUS, parseHostPort } from "../../host/home/mod.ts";
import { dialTls } from "../../net/tls/mod.ts";
import type { JoinDialer } from "./ask_to_join.ts";

/** The timeout for connecting to one host. */
const DIAL_MS_MAX = 3 * SECOND;
/** How long the LAN search waits for an answer. */
const SEEK_MS_MAX = 3 * SECOND;

/** Returns the `JoinDialer` for a machine with these network settings. */
export function joinDialerOf({ isMulticast, multicastPort }: NetworkSettings): JoinDialer {
  return {
    async dial(address, authorityFingerprint, signal, node, rttMs) {
      const at = parseHostPort(address);
      if (at === undefined) {
        throw new CellError("INVALID_ARGUMENT", `${address.slice(0, 64)} is not HOST:PORT, such as 192.0.2.7:9043`);
      }
      const trust = { authorityFingerprint };
      // Require an agent, so that the token is never sent to an ordinary service that listens at this address.
      const expect = { service: NUCLEUS, ...(node !== undefined && { node }) };
      return await dialTls({ ...at, trust, expect, timeoutMs: DIAL_MS_MAX, rttMs: () => rttMs, signal });
    },
    seek({ secret }) {
      if (!isMulticast) return Promise.resolve([]);
      const options = { tokenSecret: secret, multicast: { port: multicastPort }, timeoutMs: SEEK_MS_MAX };
      // Ignore multicast failures: the token's addresses can still be used.
      return seekCluster(options).catch(() => []);
    },
  };
}
