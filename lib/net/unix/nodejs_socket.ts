import { statSync } from "node:fs";
import type { Socket } from "node:net";
import { KIB } from "../../base/mod.ts";
import { type ByteStream, type LocalPeer, StreamLink } from "../link/mod.ts";
import { attempt, isTrusted, refused } from "./socket_errors.ts";
import { socketPath } from "./socket_path.ts";

/**
 * The maximum size of one write. Node buffers whatever the kernel does not accept, so larger writes would bypass the
 * link's queue limit.
 */
const WRITE_BYTES_MAX = 64 * KIB;

/**
 * Connects like `dialUnix`, through `node:net`. Node cannot read peer credentials, so the socket file's owner is used
 * as the peer's user, and `pid` is not verified.
 */
export async function dialNodeSocket(path: string, pid: number): Promise<StreamLink<LocalPeer>> {
  // Loaded lazily: a static import would cost every process of the binary 1.5 MB, although only Node.js clients use
  // this.
  const { connect } = require("node:net") as typeof import("node:net");
  return await attempt("connecting to", path, async () => {
    const { uid } = statSync(path);
    const own = process.geteuid?.() ?? uid;
    if (own !== 0 && !isTrusted(uid, own)) {
      throw refused(`connecting to ${path}`, `it belongs to user ${uid}, and this process to user ${own}`);
    }
    const reachable = socketPath(path);
    try {
      const socket = connect(reachable.path);
      await new Promise((resolve, reject) => socket.once("connect", resolve).once("error", reject));
      return nodeSocketLink(socket, { kind: "process", uid, pid });
    } finally {
      reachable[Symbol.dispose](); // Node.js before 20.4 cannot run `using`.
    }
  });
}

/** A link over a connected socket of `node:net`. */
export function nodeSocketLink(socket: Socket, peer: LocalPeer): StreamLink<LocalPeer> {
  let isBlocked = false;
  const onWritten = (): void => {
    if (!isBlocked || socket.writableLength > 0) return;
    isBlocked = false;
    link.onDrain();
  };
  const stream: ByteStream = {
    write(bytes, offset, byteCount) {
      if (!socket.writable) return -1;
      let taken = 0;
      while (taken < byteCount && socket.writableLength === 0) {
        const end = Math.min(byteCount, taken + WRITE_BYTES_MAX);
        // Copy the bytes, because the link reuses its buffer. Small copies come from Node's buffer pool.
        socket.write(Buffer.from(bytes.subarray(offset + taken, offset + end)), onWritten);
        // The peer had already disconnected, so report these bytes as unsent. Their calls can then be retried
        // elsewhere.
        if (socket.errored !== null) return taken === 0 ? -1 : taken;
        taken = end;
      }
      isBlocked = taken < byteCount;
      return taken;
    },
    pause: () => void socket.pause(),
    resume: () => void socket.resume(),
    ref: () => void socket.ref(),
    unref: () => void socket.unref(),
    end: () => socket.destroySoon(),
    terminate: () => void socket.destroy(),
  };
  const link = new StreamLink(stream, peer, "uds");
  // Pass a plain Uint8Array, because the link expects `slice` to copy and a Buffer's `slice` does not.
  socket.on("data", (chunk: Buffer) => link.onData(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length)));
  socket.on("error", (error) => link.onClosed(error));
  socket.on("close", () => link.onClosed());
  return link;
}
