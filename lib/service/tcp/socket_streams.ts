import type { Socket } from "node:net";

/** The bytes that a socket receives. Their end leaves the other direction open. */
export function received(socket: Socket): AsyncIterableIterator<Uint8Array> {
  return socket.iterator({ destroyOnReturn: false });
}

/** Writes bytes, or half-closes the socket if they are empty. Resolves when the socket can take more, or is closed. */
export async function send(socket: Socket, bytes: Uint8Array): Promise<void> {
  if (!socket.writable) return;
  if (bytes.length === 0) return void socket.end();
  if (socket.write(bytes)) return;
  await new Promise<void>((resolve) => {
    const done = (): void => {
      socket.off("drain", done).off("close", done);
      resolve();
    };
    socket.on("drain", done).on("close", done);
  });
}

/** Closes a socket so that its peer sees a failure, and not the end of the data. */
export function reset(socket: Socket): void {
  if (!socket.destroyed) socket.resetAndDestroy();
}
