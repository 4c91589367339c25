import { datagramDescriptors, enlargeReceiveBuffer, ignoreDatagramErrors } from "../../host/sys/mod.ts";
import type { QuicEndpoint, QuicRuntime, QuicSession } from "./runtime_bindings.ts";
import { SOCKET_OPTIONS } from "./session_options.ts";

/** The reference-counted socket that all outgoing connections of one IP version share. */
interface Shared {
  readonly endpoint: QuicEndpoint;
  users: number;
  /** Whether ICMP error reports have been disabled on the socket. */
  ignoresErrors: boolean;
}

const shared = new Map<"ipv4" | "ipv6", Shared>();

/**
 * Runs `connect` with the shared socket for an IP version; the returned session keeps that socket open. The runtime's
 * own sharing would use an IPv6 socket for an IPv4 address, and no packet would be sent.
 */
export async function withDialEndpoint(
  quic: QuicRuntime,
  family: "ipv4" | "ipv6",
  connect: (endpoint: QuicEndpoint) => Promise<QuicSession>,
): Promise<QuicSession> {
  const entry = open(quic, family);
  entry.users++;
  try {
    const session = await connect(entry.endpoint);
    tuneOnce(entry);
    const leave = () => release(family, entry);
    session.closed.then(leave, leave);
    return session;
  } catch (error) {
    release(family, entry);
    throw error;
  }
}

function open(quic: QuicRuntime, family: "ipv4" | "ipv6"): Shared {
  const known = shared.get(family);
  if (known !== undefined && !known.endpoint.destroyed) return known;
  const endpoint = new quic.QuicEndpoint({ address: family === "ipv4" ? "0.0.0.0:0" : "[::]:0", ...SOCKET_OPTIONS });
  endpoint.closed.catch(() => {});
  const entry = { endpoint, users: 0, ignoresErrors: false };
  shared.set(family, entry);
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

function release(family: "ipv4" | "ipv6", entry: Shared): void {
  if (--entry.users > 0) return;
  if (shared.get(family) === entry) shared.delete(family);
  // An open endpoint would keep the process alive.
  void entry.endpoint.close().catch(() => {});
}
