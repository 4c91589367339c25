import { SECOND } from "../../base/mod.ts";
import type { Credentials } from "../identity/mod.ts";
import type { QuicOptions } from "./quic_options.ts";
import type {
  QuicConnectOptions,
  QuicEndpoint,
  QuicEndpointOptions,
  QuicListenOptions,
  QuicSessionOptions,
} from "./runtime_bindings.ts";

/** The highest connection limit that the runtime accepts. */
const CONNECTIONS_MAX = 65_535;

/** The ALPN protocol name. A peer that does not offer it is refused. */
export const PROTOCOL = "cell/1";
/**
 * The options of every QUIC socket. Stateless resets are off: two of the runtime's endpoints answer each other's resets
 * endlessly, ten thousand a second, and a restarted process could not produce a valid reset anyway. The connection
 * limits are at their maximum, because they also count authenticated peers.
 */
export const SOCKET_OPTIONS = {
  disableStatelessReset: true,
  maxConnectionsPerHost: CONNECTIONS_MAX,
  maxConnectionsTotal: CONNECTIONS_MAX,
} as const satisfies QuicEndpointOptions;

/** The SNI name in the handshake. It is constant, because certificates name instances and not hosts. */
const SERVER_NAME = "cell";

/** Returns the runtime's options for a listener. Its certificate cannot be changed later (see mod.ts). */
export function listenOptions(
  endpoint: QuicEndpointOptions,
  credentials: Credentials,
  options: QuicOptions,
): QuicListenOptions {
  const identity = { keys: [credentials.privateKey], certs: [Buffer.from(credentials.chainPem)] };
  return {
    ...sessionOptions(endpoint, credentials, options),
    alpn: [PROTOCOL],
    sni: { "*": identity },
    verifyClient: true,
  };
}

/** Returns the runtime's options for a client. The caller must verify the server's certificate itself. */
export function connectOptions(
  endpoint: QuicEndpoint,
  credentials: Credentials,
  options: QuicOptions,
): QuicConnectOptions {
  return {
    ...sessionOptions(endpoint, credentials, options),
    keys: [credentials.privateKey],
    certs: [Buffer.from(credentials.chainPem)],
    servername: SERVER_NAME,
    verifyPeer: "manual",
  };
}

function sessionOptions(
  endpoint: QuicEndpoint | QuicEndpointOptions,
  { authorityPem }: Credentials,
  { idleMs, keepAliveMs, windowBytes }: QuicOptions,
): QuicSessionOptions {
  return {
    endpoint,
    alpn: PROTOCOL,
    ca: [Buffer.from(authorityPem)],
    // 0-RTT data can be replayed.
    enableEarlyData: false,
    keepAlive: keepAliveMs,
    transportParams: {
      maxIdleTimeout: Math.ceil(idleMs / SECOND),
      initialMaxStreamDataBidiLocal: windowBytes,
      initialMaxStreamDataBidiRemote: windowBytes,
      initialMaxStreamDataUni: 0,
      initialMaxData: windowBytes,
      // Allow two streams, one for frames and one for flow control grants. The client opens both.
      initialMaxStreamsBidi: 2,
      initialMaxStreamsUni: 0,
      maxDatagramFrameSize: 0,
    },
  };
}
