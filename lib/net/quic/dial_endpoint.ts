import { formatAddress } from "../../base/mod.ts";
import { datagramDescriptors, enlargeReceiveBuffer, ignoreDatagramErrors } from "../../host/sys/mod.ts";
import type { QuicEndpoint, QuicRuntime, QuicSession } from "./runtime_bindings.ts";
import { SOCKET_OPTIONS } from "./session_options.ts";

/** The reference-counted socket that all outgoing connections from one local address share. */
interface Shared {
  readonly endpoint: QuicEndpoint;
  users: number;
  /** Whether ICMP error reports have been disabled on the socket. */
  ignoresErrors: boolean;
}

const shared = new Map<string, Shared>();

/**
 * Runs `connect` with the shared socket at `localHost`; the returned session keeps that socket open. The runtime's
 * own sharing would use an IPv6 socket for an IPv4 address, and no packet would be sent.
 */
export async function withDialEndpoint(
  quic: QuicRuntime,
  localHost: string,
  connect: (endpoint: QuicEndpoint) => Promise<QuicSession>,
): Promise<QuicSession> {
  const entry = open(quic, localHost);
  entry.users++;
  try {
    const session = await connect(entry.endpoint);
    tuneOnce(entry);
    const leave = () => release(localHost, entry);
    session.closed.then(leave, leave);
    return session;
  } catch (error) {
    release(localHost, entry);
    throw error;
  }
}

function open(quic: QuicRuntime, localHost: string): Shared {
  const known = shared.get(localHost);
  if (known !== undefined && !known.endpoint.destroyed) return known;
  const endpoint = new quic.QuicEndpoint({ address: formatAddress(localHost, 0), ...SOCKET_OPTIONS });
  endpoint.closed.catch(() => {});
  const entry = { endpoint, users: 0, ignoresErrors: false };
  shared.set(localHost, entry);
  return entry;
}

/** Disables ICMP error reports and enlarges the buffer as soon as the socket has a port, which it gets on first use. */
function tuneOnce(entry: Shared): void {
  const port = entry.endpoint.address?.port;
  if (entry.ignoresErrors || port === undefined) return;
  entry.ignoresErrors = ignoreDatagramErrors(port);
  // A reverse tunnel ends here. At 100 Mbit/s, the default buffer overflows if this process is busy for 10 ms.
  for (const fd of datagramDescriptors(port)) enlargeReceiveBuffer(fd);
}

function release(localHost: string, entry: Shared): void {
  if (--entry.users > 0) return;
  if (shared.get(localHost) === entry) shared.delete(localHost);
  // An open endpoint would keep the process alive.
  void entry.endpoint.close().catch(() => {});
}
