import type { TLSSocket } from "node:tls";
import type { ByteStream } from "../link/mod.ts";
import type { Pipe } from "./relay_byte_pipe.ts";
import { PIPE_BYTES } from "./relay_pipe_outbox.ts";
import type { OutboundHandshake } from "./outbound_handshake.ts";
import { chainOf } from "./peer_certificate.ts";
import type { SecureOptions } from "./secure_options.ts";

/** Opens the TLS connection for the handshake `outgoing` over a relay's `pipe`. */
export async function connectPipe(pipe: Pipe, tls: SecureOptions, outgoing: OutboundHandshake): Promise<void> {
  pipe.on("error", (error) => outgoing.fail(error));
  pipe.on("drain", () => outgoing.onDrain());
  // Loaded lazily, because only relayed connections need node:tls.
  const { connect } = await import("node:tls");
  if (pipe.destroyed) return outgoing.onClosed();
  const socket = connect({ ...tls, socket: pipe });
  const stream = new PipeStream(socket, pipe);
  socket.on("secureConnect", () => {
    const { alpnProtocol } = socket;
    outgoing.onHandshake({
      leaf: socket.getPeerX509Certificate()?.raw,
      protocol: alpnProtocol,
      chain: () => chainOf(socket.getPeerCertificate(true)),
    }, null);
  });
  socket.on("data", (chunk: Uint8Array) => outgoing.onData(chunk));
  socket.on("drain", () => outgoing.onDrain());
  socket.on("error", (error) => outgoing.onClosed(error));
  // "close" is emitted after all data, however the pipe ended.
  socket.on("close", () => outgoing.onClosed());
  outgoing.begin(stream);
}

/**
 * Adapts a node:tls socket to `ByteStream`. The socket's own backpressure is not enough, because it drains into the
 * underlying pipe whether or not that keeps up. So the pipe's backpressure is checked too.
 */
class PipeStream implements ByteStream {
  constructor(private readonly socket: TLSSocket, private readonly pipe: Pipe) {}

  write(bytes: Uint8Array<ArrayBuffer>, offset: number, byteCount: number): number {
    const { socket, pipe } = this;
    if (socket.destroyed || socket.writableEnded) return -1;
    let taken = 0;
    while (taken < byteCount && !socket.writableNeedDrain && !pipe.writableNeedDrain) {
      const count = Math.min(byteCount - taken, PIPE_BYTES);
      // Copy the bytes, because the socket keeps the buffer until it is sent.
      socket.write(bytes.slice(offset + taken, offset + taken + count));
      taken += count;
    }
    return taken;
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  ref(): void {
    this.pipe.ref?.();
  }

  unref(): void {
    this.pipe.unref?.();
  }

  end(): void {
    this.socket.end();
  }

  terminate(): void {
    this.socket.destroy();
  }
}
