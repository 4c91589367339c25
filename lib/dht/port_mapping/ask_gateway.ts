import { answerWithin, MS } from "../../base/mod.ts";
import { openDatagramSocket } from "../../net/udp/mod.ts";

/** The retry delays of RFC 6886, but only three of the nine, so that the next protocol is tried sooner. */
const WAITS_MS = [250 * MS, 500 * MS, 1_000 * MS];

/** A datagram to a router, and what counts as its answer. */
export interface Question<Answer> {
  readonly to: { readonly host: string; readonly port: number };
  readonly datagram: Uint8Array;
  /** The host that must answer. Datagrams from other hosts are ignored. */
  readonly from: string;
  /** Parses a datagram. Returns undefined if it is not the answer. */
  read(datagram: Buffer): Answer | undefined;
}

/** Sends a datagram until it is answered; undefined if it never is. */
export async function askGateway<Answer>({ to, datagram, from, read }: Question<Answer>): Promise<Answer | undefined> {
  const { promise, resolve } = Promise.withResolvers<Answer>();
  const socket = await openDatagramSocket({
    host: "0.0.0.0",
    port: 0,
    onDatagram(bytes, _, host) {
      const answer = host === from ? read(Buffer.from(bytes)) : undefined;
      if (answer !== undefined) resolve(answer);
    },
  });
  try {
    for (const waitMs of WAITS_MS) {
      if (!socket.sendNow(datagram, to.port, to.host)) return undefined;
      const answer = await answerWithin(promise, waitMs);
      if (answer !== undefined) return answer;
    }
    return undefined;
  } finally {
    socket.close();
  }
}

/** The address of this machine that a router sees. Connecting a UDP socket sends nothing. */
export async function ownHostTowards({ host, port }: Question<unknown>["to"]): Promise<string> {
  const socket = await Bun.udpSocket({ connect: { hostname: host, port } });
  const { address } = socket.address;
  socket.close();
  return address;
}
