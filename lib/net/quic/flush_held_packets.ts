import { formatAddress } from "../../base/mod.ts";
import { loseNextDatagram } from "../../host/sys/mod.ts";
import type { CredentialsSource } from "../tls/mod.ts";
import type { QuicOptions } from "./quic_options.ts";
import { loadQuic, type QuicEndpoint } from "./runtime_bindings.ts";
import { connectOptions } from "./session_options.ts";

/** What every connection of a socket is made with. */
export interface ConnectionBasis {
  readonly credentials: CredentialsSource;
  readonly options: QuicOptions;
}

/** The port for discarded datagrams (RFC 863): nobody answers there. */
const DISCARD_PORT = 9;
/** So many refused packets are lost in one go at most; the next check finds the others. */
const LOST_MAX = 32;

/**
 * Sends what the connections of a socket hold back, except for the packets that the kernel refuses. Those are lost, as on a network:
 * QUIC sends them again, less and less often, until their connection is over. Returns how many those were; undefined where packets
 * cannot be lost.
 *
 * The runtime (Bun 1.4.5) tries again by itself after a second, and begins with the packet that was refused. It tries at once when a
 * connection of the socket is destroyed, so one is made for that.
 */
export async function sendHeldPackets(
  endpoint: QuicEndpoint,
  { credentials, options }: ConnectionBasis,
): Promise<number | undefined> {
  const quic = await loadQuic();
  for (let lost = 0; lost < LOST_MAX; lost++) {
    const { address, destroyed } = endpoint;
    if (address === undefined || destroyed) return lost;
    const nobody = formatAddress(address.address, DISCARD_PORT);
    // This sends everything that is not held back, so that nothing else is lost.
    const session = await quic.connect(nobody, connectOptions(endpoint, credentials(), options));
    session.onerror = () => {};
    for (const end of [session.opened, session.closed]) end.catch(() => {});
    const { packetsSent } = endpoint.stats;
    if (!loseNextDatagram(address.port, () => session.destroy())) return undefined;
    if (endpoint.stats.packetsSent === packetsSent) return lost;
  }
  return LOST_MAX;
}
