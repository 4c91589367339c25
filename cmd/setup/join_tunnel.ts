import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Ssh } from "../remote/ssh.ts";

/** The end of the tunnel on the joining machine. */
export const TUNNEL_ADDRESS = "127.0.0.1:19043";

/** A TCP tunnel from a joining machine, through this machine, to the node port of an authority. */
export interface JoinTunnel extends Disposable {
  /** The options with which an ssh login on the joining machine listens at `TUNNEL_ADDRESS`. */
  readonly sshOptions: readonly string[];
}

/**
 * Opens a tunnel to `address`, a HOST:PORT that the ssh host `via` can reach. The join inside the tunnel uses TLS and
 * the token's fingerprint, like any other join.
 */
export async function openJoinTunnel(via: string, address: string): Promise<JoinTunnel> {
  const server = createServer((socket) => void forward(socket, via, address));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    // The user's own connection master would keep the port open after this process. That of `shareConnection` is still used.
    sshOptions: ["-oControlPath=none", "-oClearAllForwardings=no", "-R", `${TUNNEL_ADDRESS}:127.0.0.1:${port}`],
    [Symbol.dispose]: () => void server.close(),
  };
}

async function forward(socket: Socket, via: string, address: string): Promise<void> {
  const ssh = new Ssh(via, "", ["-W", address]).process;
  const send = async (bytes: Uint8Array): Promise<unknown> =>
    await Promise.all([ssh.stdin.write(bytes), ssh.stdin.flush()]);
  // The joining machine reports a broken tunnel as a failed join.
  socket.on("data", (bytes: Uint8Array) => void send(bytes).catch(() => socket.destroy()));
  socket.on("error", () => socket.destroy()).on("close", () => ssh.kill());
  for await (const bytes of ssh.stdout) socket.write(bytes);
  socket.end();
}
