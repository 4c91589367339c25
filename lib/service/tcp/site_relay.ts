import { connect, type Socket } from "node:net";
import { holdsWithin, MS } from "../../base/mod.ts";
import { clientSocketOf } from "../../host/sys/tcp_clients/mod.ts";
import { HttpExchanges } from "./http_exchanges.ts";
import { reset, send } from "./socket_streams.ts";

const END_CHECK_MS = 50 * MS;

/**
 * Connects a client to the HTTP server at the Unix socket `path`. That server takes the end of its input for a hang-up,
 * and cancels the request. So the end is passed on only once the client has its answers, or has really hung up.
 */
export async function relayToSite(socket: Socket, input: AsyncIterable<Uint8Array>, path: string): Promise<void> {
  const site = connect({ path }).on("error", () => reset(socket));
  const exchanges = new HttpExchanges();
  socket.once("close", () => site.destroy());
  site.on("data", exchanges.onReceived).pipe(socket);
  for await (const bytes of input) {
    exchanges.onSent(bytes);
    await send(site, bytes);
  }
  const isOver = (): boolean => !exchanges.isAnswerDue || site.destroyed || hasHungUp(socket);
  await holdsWithin(Infinity, isOver, { intervalMs: END_CHECK_MS });
  site.end();
}

/** TCP shows a close and a half-close alike. Linux tells whether the client has its socket; elsewhere a write does. */
function hasHungUp({ destroyed, remoteAddress, remotePort, localAddress, localPort }: Socket): boolean {
  if (destroyed || remoteAddress === undefined) return true;
  return process.platform === "linux" &&
    clientSocketOf({ host: remoteAddress, port: remotePort! }, { host: localAddress!, port: localPort! }) === undefined;
}
