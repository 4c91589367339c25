import { formatAddress } from "../../base/mod.ts";
import { loseNextDatagram } from "../../host/sys/mod.ts";
import type { CredentialsSource } from "../tls/mod.ts";
import type { QuicOptions } from "./quic_options.ts";
import { loadQuic, type QuicEndpoint } from "./runtime_bindings.ts";
import { connectOptions } from "./session_options.ts";

/** The credentials and options for creating a connection on a socket. */
export interface ConnectionBasis {
  readonly credentials: CredentialsSource;
  readonly options: QuicOptions;
}

/** The port for discarded datagrams (RFC 863): nobody answers there. */
const DISCARD_PORT = 9;
/** The maximum number of refused packets to discard in one call. The next check handles the rest. */
const LOST_MAX = 32;

/**
 * Unblocks a socket that is stuck on packets that the kernel refuses, by discarding those packets. QUIC retransmits
 * them with back-off until their connection ends. Returns the number of discarded packets; undefined if the platform
 * cannot discard them.
 *
 * The runtime (Bun 1.4.5) retries after a second, starting with the refused packet. It retries immediately when a
 * connection of the socket is destroyed, so this function creates a dummy connection and destroys it.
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
    // Opening the dummy connection sends all queued packets that are not blocked. So the packet that is discarded below
    // can only be one that the kernel refuses.
    const session = await quic.connect(nobody, connectOptions(endpoint, credentials(), options));
    session.onerror = () => {};
    for (const end of [session.opened, session.closed]) end.catch(() => {});
    const { packetsSent } = endpoint.stats;
    if (!loseNextDatagram(address.port, () => session.destroy())) return undefined;
    if (endpoint.stats.packetsSent === packetsSent) return lost;
  }
  return LOST_MAX;
}
