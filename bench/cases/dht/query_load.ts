import { answerWithin, CellError, MS, SECOND } from "../../../lib/base/mod.ts";
import { decodeKrpc, encodeQuery, type Id, randomBinary, toBinary, toBytes } from "../../../lib/dht/core/mod.ts";
import { type DatagramSocket, openDatagramSocket } from "../../../lib/net/udp/mod.ts";

const HOST = "127.0.0.1";
/** More would overflow a receive buffer of the default size. */
const IN_FLIGHT = 32;
/** They take turns, so no two answers can be joined. They fill the node's table as well. */
const ASKERS = 128;
/** A query without an answer is sent again after this. */
const RESEND_MS = 100 * MS;
const ROUND_MS_MAX = 30 * SECOND;
const QUERY_END = "q".charCodeAt(0);
const REPLY_END = "r".charCodeAt(0);

/** Makes the packet of a query from the node with this id. */
export type MakeQuery = (id: Id) => string;

/** Many nodes that ask one. Each answer is followed by the next query. */
export class QueryLoad implements Disposable {
  readonly #askers: { readonly id: Id; readonly socket: DatagramSocket }[] = [];
  #onAnswer: (asker: number, datagram: Uint8Array) => void = () => {};

  private constructor(private readonly port: number) {}

  /** Returns when the node at `port` has had the chance to take all askers into its table. */
  static async open(port: number): Promise<QueryLoad> {
    const load = new QueryLoad(port);
    for (let asker = 0; asker < ASKERS; asker++) {
      const id = randomBinary(20, Math.random);
      const socket: DatagramSocket = await openDatagramSocket({
        host: HOST,
        port: 0,
        onDatagram(datagram) {
          if (datagram.at(-2) !== QUERY_END) return load.#onAnswer(asker, datagram);
          const { transaction } = decodeKrpc(toBinary(datagram))!;
          socket.sendNow(toBytes(`d1:rd2:id20:${id}e1:t${transaction.length}:${transaction}1:y1:re`), port, HOST);
        },
      });
      socket.unref();
      load.#askers.push({ id, socket });
    }
    await load.run(load.prepare(new Array(4 * ASKERS).fill((id: Id) => encodeQuery("aa", "ping", { id }))));
    return load;
  }

  /** The packets of a round: asker N sends every Nth. */
  prepare(queries: readonly MakeQuery[]): Uint8Array[] {
    return queries.map((make, index) => toBytes(make(this.#askers[index % ASKERS]!.id)));
  }

  /** Sends each packet once. Resolves to answers a second. Throws if one is refused. */
  async run(packets: readonly Uint8Array[], onAnswer?: (index: number, answer: Uint8Array) => void): Promise<number> {
    /** The packet that each lane waits for. A lane has its own askers, since `IN_FLIGHT` divides their number. */
    const lanes = Array.from({ length: IN_FLIGHT }, (_, lane) => lane);
    const send = (index: number): void => {
      if (index < packets.length) this.#askers[index % ASKERS]!.socket.sendNow(packets[index]!, this.port, HOST);
    };
    const { promise, resolve, reject } = Promise.withResolvers<true>();
    const startMs = performance.now();
    let answered = 0;
    this.#onAnswer = (asker, datagram) => {
      const index = lanes[asker % IN_FLIGHT]!;
      if (index % ASKERS !== asker || index >= packets.length) return;
      // bittorrent-dht refuses a put that was sent again.
      if (datagram.at(-2) !== REPLY_END && !toBinary(datagram).includes("i302e")) {
        return reject(new CellError("INTERNAL", `a query was refused: ${toBinary(datagram)}`));
      }
      onAnswer?.(index, datagram);
      if (++answered === packets.length) resolve(true);
      send(lanes[asker % IN_FLIGHT] = index + IN_FLIGHT);
    };
    lanes.forEach(send);
    for (let before = [...lanes]; !await answerWithin(promise, RESEND_MS); before = [...lanes]) {
      if (performance.now() - startMs > ROUND_MS_MAX) {
        throw new CellError("INTERNAL", `only ${answered} queries were answered`);
      }
      lanes.filter((index, lane) => index === before[lane]).forEach(send);
    }
    return answered * SECOND / (performance.now() - startMs);
  }

  [Symbol.dispose](): void {
    for (const { socket } of this.#askers) socket.close();
  }
}
