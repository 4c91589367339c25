import { formatAddress } from "../../base/mod.ts";
import { abandonConnect, nextDescriptor } from "../../host/sys/mod.ts";
import type { OutboundHandshake } from "./outbound_handshake.ts";
import { presentedTo } from "./peer_certificate.ts";
import type { SecureOptions } from "./secure_options.ts";
import { prepare } from "./tcp_tuning.ts";
import { networkError } from "./tls_errors.ts";

const EVENTS: Bun.SocketHandler<OutboundHandshake> = {
  binaryType: "uint8array",
  open(socket) {
    // Without the kernel's figure, the time of the connect is an upper bound.
    socket.data.begin(socket, prepare(socket) ?? performance.now() - socket.data.startedAtMs);
  },
  handshake: (socket, _, error) => socket.data.onHandshake(presentedTo(socket), error),
  data: (socket, chunk) => socket.data.onData(chunk),
  drain: (socket) => socket.data.onDrain(),
  close: (socket, error) => socket.data.onClosed(error),
  error(socket, error) {
    socket.data.onClosed(error);
    // The socket is still open if the error came from a handler.
    socket.terminate();
  },
  // Ignored here, because the promise of `Bun.connect` is rejected with the same error.
  connectError: () => {},
};

/** Opens the TCP and TLS connection for the handshake `outgoing`. Rejects if it cannot connect. */
export async function connectTcp(
  host: string,
  port: number,
  tls: SecureOptions,
  outgoing: OutboundHandshake,
): Promise<void> {
  // Predict the socket's descriptor, so that a failed dial can shut it down. The runtime cannot cancel a connect, and
  // an unanswered one would keep the process alive for two minutes.
  let fd = nextDescriptor();
  outgoing.done.catch(() => abandonConnect(fd, port));
  try {
    await Bun.connect<OutboundHandshake>({ hostname: host, port, tls, data: outgoing, socket: EVENTS });
  } catch (error) {
    throw networkError(`connecting to ${formatAddress(host, port)}`, error);
  } finally {
    // Forget the descriptor, because another socket may reuse its number from now on.
    fd = -1;
  }
}
