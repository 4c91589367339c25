import { createSocket } from "node:dgram";
import { connect, isIPv6 } from "node:net";
import { answerWithin, SECOND } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import type { Forward } from "./dns_server.ts";
import { framed } from "./dns_message.ts";

/** Clients ask again after 5 s. */
const REPLY_MS_MAX = 5 * SECOND;
/** The maximum number of unanswered queries. Each has a socket. */
export const FORWARDED_MAX: number = 256;

/** Passes each query on to another name server, unchanged. */
export function forwardTo(server: ListenAddress): Forward {
  let pending = 0;
  return async (query, transport) => {
    if (pending >= FORWARDED_MAX) return undefined;
    using cleanup = new DisposableStack();
    pending++;
    cleanup.defer(() => pending--);
    const ask = transport === "udp" ? askOverUdp : askOverTcp;
    return await answerWithin(ask(server, query, cleanup), REPLY_MS_MAX);
  };
}

function askOverUdp(
  { host, port }: ListenAddress,
  query: Uint8Array,
  cleanup: DisposableStack,
): Promise<Uint8Array | undefined> {
  const socket = cleanup.adopt(createSocket(isIPv6(host) ? "udp6" : "udp4"), (one) => one.close());
  return new Promise((resolve) => {
    socket.on("error", () => resolve(undefined)).once("message", resolve);
    socket.connect(port, host, () => socket.send(query));
  });
}

function askOverTcp(
  { host, port }: ListenAddress,
  query: Uint8Array,
  cleanup: DisposableStack,
): Promise<Uint8Array | undefined> {
  const socket = cleanup.adopt(connect({ host, port }), (one) => one.destroy());
  socket.write(framed(query));
  let received = Buffer.alloc(0);
  return new Promise((resolve) => {
    socket.on("error", () => resolve(undefined)).on("end", () => resolve(undefined));
    socket.on("data", (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      const end = received.length < 2 ? Infinity : 2 + received.readUInt16BE(0);
      if (received.length >= end) resolve(received.subarray(2, end));
    });
  });
}
