import { SECOND } from "../../../base/mod.ts";
import { NUCLEUS } from "../../../host/home/mod.ts";
import { type DialCandidate, type Link, staggeredDial } from "../../../net/mod.ts";
import { dialTls, type DialTlsOptions } from "../../../net/tls/mod.ts";
import { type NodeRecord, targetOf } from "../../gossip/mod.ts";

const DIAL_MS_MAX = 5 * SECOND;

/**
 * Connects to a relay's agent over TLS only, because a second QUIC connection would save nothing. Throws as
 * `staggeredDial`.
 */
export function dialBypass(
  relay: NodeRecord,
  { credentials, trust, registry }: Required<Pick<DialTlsOptions, "credentials" | "trust" | "registry">>,
): Promise<Link> {
  const { hosts, tlsPort: port } = targetOf(relay);
  const expect = { service: NUCLEUS, node: relay.nodeId };
  return staggeredDial(
    hosts.map((host): DialCandidate => ({ transport: "tls", host, port })),
    ({ host }, signal) => dialTls({ host, port, credentials, trust, registry, expect, signal }),
    { target: `TCP port ${port} of ${relay.name}`, signal: AbortSignal.timeout(DIAL_MS_MAX) },
  );
}
