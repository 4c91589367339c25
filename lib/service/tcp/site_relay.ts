import { connect, type Socket } from "node:net";
import { CellError, holdsWithin, MS, Notifier } from "../../base/mod.ts";
import { clientSocketOf } from "../../host/sys/tcp_clients/mod.ts";
import { HttpExchanges, type RequestPiece } from "./http_exchanges.ts";
import { ClientOffer, hasGetBody, isUpgrade, type RawClient, withGetAsPost } from "./relayed_requests.ts";
import { reset, send } from "./socket_streams.ts";

const END_CHECK_MS = 50 * MS;

/**
 * Connects a client to the HTTP server at the Unix socket `path`. That server takes the end of its input for a hang-up,
 * and cancels the request. So the end is passed on only once the client has its answers, or has really hung up.
 *
 * The server can also take the client for an upgrade (`relayed_requests.ts`). Then this resolves when the client is closed.
 */
export async function relayToSite(socket: Socket, input: AsyncIterable<Uint8Array>, path: string): Promise<void> {
  const site = connect({ path }).on("error", () => reset(socket));
  const exchanges = new HttpExchanges();
  socket.once("close", () => site.destroy());
  site.on("data", exchanges.onReceived).pipe(socket);
  const pieces = exchanges.piecesOf(input);
  const changed = new Notifier();
  site.on("data", () => exchanges.answersDue > 0 || changed.notify());
  const isOver = (): boolean => exchanges.answersDue <= 0 || site.destroyed || hasHungUp(socket);
  const untilOver = (): Promise<unknown> => holdsWithin(Infinity, isOver, { intervalMs: END_CHECK_MS, changed });
  let isTaken = false;
  const take = (): RawClient => {
    if (socket.destroyed || !site.writable) throw new CellError("CANCELLED", "the client has left");
    isTaken = true;
    exchanges.leaveHttp();
    site.unpipe(socket).destroy();
    changed.notify();
    return { socket, input: bytesOf(pieces) };
  };
  let offer: ClientOffer | undefined;
  try {
    // `for await` would end the pieces on a return, while the tunnel reads them.
    for (let piece; (piece = (await pieces.next()).value) !== undefined;) {
      let { head } = piece;
      // A 101 would overtake the answers to earlier requests.
      const isNext = exchanges.answersDue === Number(piece.isLast);
      if (head !== undefined && isNext && isUpgrade(head)) head = (offer = new ClientOffer(take)).mark(head);
      if (head !== undefined && hasGetBody(head)) head = withGetAsPost(head);
      await send(site, head === piece.head ? piece.bytes : Buffer.from(head!, "latin1"));
      if (offer === undefined || !piece.isLast) continue;
      // The client's next bytes may belong to the new protocol, and the server would swallow them.
      await untilOver();
      if (isTaken) return await new Promise((resolve) => socket.destroyed ? resolve() : socket.once("close", resolve));
      offer.withdraw();
      offer = undefined;
    }
  } finally {
    offer?.withdraw();
  }
  await untilOver();
  site.end();
}

async function* bytesOf(pieces: AsyncIterable<RequestPiece>): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of pieces) yield bytes;
}

/** TCP shows a close and a half-close alike. Linux tells whether the client has its socket; elsewhere a write does. */
function hasHungUp({ destroyed, remoteAddress, remotePort, localAddress, localPort }: Socket): boolean {
  if (destroyed || remoteAddress === undefined) return true;
  return process.platform === "linux" &&
    clientSocketOf({ host: remoteAddress, port: remotePort! }, { host: localAddress!, port: localPort! }) === undefined;
}
