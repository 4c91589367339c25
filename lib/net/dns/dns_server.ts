import { errorCode, isLoopback, KIB, SECOND } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import { openDatagramSocket } from "../udp/mod.ts";
import {
  framed,
  PLAIN_BYTES_MAX,
  type Query,
  type Question,
  RCODE,
  readQuery,
  type Reply,
  UNFRAGMENTED_BYTES_MAX,
  writeReply,
} from "./dns_message.ts";
import type { ReplyRate } from "./reply_rate.ts";

/** The maximum number of TCP connections. A further one closes the connection that has been idle longest. */
export const DNS_CONNECTIONS_MAX = 256;
/** The maximum size of a query, far above that of any real one. */
export const QUERY_BYTES_MAX = 4 * KIB;
/** A connection is closed after this long without a complete query (RFC 7766, 6.2.3). */
const IDLE_MS = 10 * SECOND;
const TCP_BYTES_MAX = 0xffff;
/**
 * The maximum datagram on loopback, where fragmentation and amplification do not matter. HAProxy asks for this much and
 * does not use TCP.
 */
const LOOPBACK_BYTES_MAX = 8 * KIB;
/** The number of queries of one connection that are answered before yielding to the event loop. */
const QUERIES_PER_TURN = 32;
/**
 * The number of datagrams answered per event-loop turn, about one socket buffer. The runtime reads until the socket is
 * empty, so without a limit a fast client would starve calls.
 */
export const DATAGRAMS_PER_TURN = 256;
/**
 * The maximum number of DNS datagrams queued for the next event-loop turn. Further ones are dropped. A client that
 * waits for its answers loses none.
 */
const DATAGRAMS_WAITING_MAX = 128;
/** The attempts to find an ephemeral port that is free for both UDP and TCP. */
const PORT_TRIES = 16;

/** Asks another name server. Resolves to its reply, or to undefined without one. */
export type Forward = (query: Uint8Array, transport: "udp" | "tcp") => Promise<Uint8Array | undefined>;

/** Returns the reply to a query with these bytes. */
type Respond = (query: Query, bytes: Uint8Array, bytesMax: number) => Uint8Array | Promise<Uint8Array>;

interface Datagram {
  readonly bytes: Uint8Array;
  readonly from: string;
  readonly fromPort: number;
}

/** A listener without requests to wait for. */
export interface DnsListener {
  readonly port: number;
  close(): void;
}

/** The options of `listenDns`. */
export interface DnsOptions {
  /** Gets the questions for which `resolve` has no reply. @default they fail */
  readonly forward?: Forward | undefined;
  /** The limit of a server that the internet reaches. Its datagrams also have at most 512 bytes. @default no limit */
  readonly rate?: ReplyRate;
}

/** Serves DNS on one port, over UDP and TCP. A promise that `resolve` returns must not reject. */
export async function listenDns(
  address: ListenAddress,
  resolve: (question: Question) => Reply | Promise<Reply> | undefined,
  { forward, rate }: DnsOptions = {},
): Promise<DnsListener> {
  const over = (transport: "udp" | "tcp"): Respond => (query, bytes, bytesMax) => {
    const reply = query.refusal === undefined ? resolve(query.question!) : { rcode: query.refusal };
    if (reply instanceof Promise) return reply.then((late) => writeReply(query, late, bytesMax));
    if (reply !== undefined) return writeReply(query, reply, bytesMax);
    // The socket reuses its buffer.
    return Promise.resolve(forward?.(Uint8Array.from(bytes), transport))
      .then((forwarded) => forwarded ?? writeReply(query, { rcode: RCODE.SERVFAIL }, bytesMax));
  };
  for (let tries = 1;; tries++) {
    const tcp = listenTcp(address, over("tcp"));
    try {
      const udp = await listenUdp({ host: address.host, port: tcp.port }, over("udp"), rate);
      return { port: tcp.port, close: () => [tcp, udp].forEach((listener) => listener.close()) };
    } catch (error) {
      await tcp.close();
      if (address.port !== 0 || errorCode(error) !== "EADDRINUSE" || tries === PORT_TRIES) throw error;
    }
  }
}

async function listenUdp({ host, port }: ListenAddress, respond: Respond, rate?: ReplyRate): Promise<DnsListener> {
  const waiting: Datagram[] = [];
  let inThisTurn = 0;
  const receive = (datagram: Datagram): void => {
    if (inThisTurn++ === 0) setImmediate(beginTurn);
    if (inThisTurn <= DATAGRAMS_PER_TURN) answer(datagram);
    else if (waiting.length < DATAGRAMS_WAITING_MAX) waiting.push(datagram);
  };
  const beginTurn = (): void => {
    inThisTurn = 0;
    waiting.splice(0).forEach(receive);
  };
  const answer = ({ bytes, from, fromPort }: Datagram): void => {
    const query = readQuery(bytes);
    if (query === undefined) return;
    const verdict = rate?.judge(from, performance.now()) ?? "answer";
    if (verdict === "drop") return;
    const pathBytes = rate ? PLAIN_BYTES_MAX : isLoopback(from) ? LOOPBACK_BYTES_MAX : UNFRAGMENTED_BYTES_MAX;
    const reply = verdict === "truncate"
      ? writeReply(query, { rcode: RCODE.NOERROR, isTruncated: true }, pathBytes)
      : respond(query, bytes, Math.min(query.payloadBytes ?? PLAIN_BYTES_MAX, pathBytes));
    if (reply instanceof Promise) void reply.then((late) => listener.sendNow(late, fromPort, from));
    else listener.sendNow(reply, fromPort, from);
  };
  const listener = await openDatagramSocket({
    host,
    port,
    onDatagram: (bytes, fromPort, from) => receive({ bytes, from, fromPort }),
  });
  return listener;
}

function listenTcp({ host, port }: ListenAddress, respond: Respond): DnsListener {
  /** Ordered by last activity, oldest first. */
  const connections = new Set<DnsConnection>();
  const listener = Bun.listen<DnsConnection>({
    hostname: host,
    port,
    allowHalfOpen: true,
    socket: {
      open(socket): void {
        if (connections.size >= DNS_CONNECTIONS_MAX) connections.values().next().value!.close();
        socket.data = new DnsConnection(socket, connections, respond);
      },
      data: (socket, bytes) => socket.data.receive(bytes),
      drain: (socket) => socket.data.proceed(),
      end: (socket) => socket.data.onEnd(),
      close: (socket) => socket.data.forget(),
      error: (socket) => socket.data.close(),
    },
  });
  return { port: listener.port, close: () => listener.stop(true) };
}

/** One DNS connection over TCP: a stream of length-prefixed messages, split at any point (RFC 7766). */
class DnsConnection {
  #received: Buffer = Buffer.alloc(0);
  #unsent: Buffer = Buffer.alloc(0);
  #hasEnded = false;
  #isResting = false;
  readonly #idle = setTimeout(() => this.close(), IDLE_MS).unref();

  constructor(
    private readonly socket: Bun.Socket<DnsConnection>,
    private readonly open: Set<DnsConnection>,
    private readonly respond: Respond,
  ) {
    open.add(this);
  }

  receive(bytes: Uint8Array): void {
    this.#received = Buffer.concat([this.#received, bytes]);
    this.proceed();
  }

  /** Handles the client's half-close. It may still read answers. */
  onEnd(): void {
    this.#hasEnded = true;
    this.proceed();
  }

  /** Answers buffered queries. Pauses reading while the client does not read its answers. */
  proceed(): void {
    for (let answered = 0; this.open.has(this) && !this.#isResting; answered++) {
      if (this.#unsent.length > 0) this.#unsent = this.#unsent.subarray(Math.max(this.socket.write(this.#unsent), 0));
      if (this.#unsent.length > 0) return void this.socket.pause();
      if (answered === QUERIES_PER_TURN) return this.#restUntil(new Promise(setImmediate));
      if (this.#answerNext()) continue;
      return void (this.#hasEnded ? this.socket.end() : this.socket.resume());
    }
  }

  close(): void {
    this.forget();
    this.socket.terminate();
  }

  forget(): void {
    clearTimeout(this.#idle);
    this.open.delete(this);
  }

  #restUntil(done: Promise<unknown>): void {
    this.#isResting = true;
    this.socket.pause();
    void done.then(() => {
      this.#isResting = false;
      this.proceed();
    });
  }

  /** Answers the next query. Returns false if no complete query is buffered. */
  #answerNext(): boolean {
    if (this.#received.length < 2) return false;
    const length = this.#received.readUInt16BE(0);
    if (length <= QUERY_BYTES_MAX && this.#received.length < 2 + length) return false;
    const bytes = this.#received.subarray(2, 2 + length);
    const query = length > QUERY_BYTES_MAX ? undefined : readQuery(bytes);
    this.#received = this.#received.subarray(2 + length);
    if (query === undefined) {
      this.close();
      return true;
    }
    const reply = this.respond(query, bytes, TCP_BYTES_MAX);
    if (reply instanceof Promise) this.#restUntil(reply.then((late) => this.#unsent = framed(late)));
    else this.#unsent = framed(reply);
    this.#idle.refresh();
    this.open.delete(this);
    this.open.add(this);
    return true;
  }
}
