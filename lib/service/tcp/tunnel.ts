import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { CellError, certainlyNotStarted, KIB, MS, retryWithin, SECOND, toCellError } from "../../base/mod.ts";
import { descriptorOf, enlargeAcceptQueue, hasPeerClosed } from "../../host/sys/mod.ts";
import { DEFAULT_LIMITS, outsideCalls } from "../../rpc/mod.ts";
import type { RemoteService } from "../../rpc/routing/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import { HTTP_PORT, MAIN_PORT, PROXY_METHODS } from "../proxy_protocol/mod.ts";
import type { Admission } from "./admission.ts";
import { ConnectRetries } from "./connect_retries.ts";
import { withStandInRole } from "./postgres_login.ts";
import { relayToSite } from "./site_relay.ts";
import { received, reset, send } from "./socket_streams.ts";
import { EXPOSED_CALL } from "./tcp_handlers.ts";

/**
 * The maximum number of TCP connections per RPC client. Beyond its limit a client queues calls, possibly forever behind
 * long-lived connections.
 */
const CALLS_PER_CLIENT_MAX = DEFAULT_LIMITS.connectionCallsMax - 24;
/** The maximum number of bytes kept for retrying a call that no instance has started. */
const REPLAY_BYTES_MAX = 512 * KIB;
const RETRY_PAUSE_MS = 200 * MS;
/** The minimum interval between identical warnings. */
const QUIET_MS = 10 * SECOND;

/** The options of `Tunnel`. */
export interface TunnelOptions {
  /** Makes a client of the service. */
  readonly open: () => RemoteService;
  readonly admit: Admission;
  /** The line of `[cell.ports]` to which the tunnel leads. @default it leads to `[cell.tcp]` */
  readonly publicPort?: number;
  /** The port of `[cell] expose`, or of a peer, to which the tunnel leads instead. */
  readonly exposedPort?: number;
  /** Starts an HTTP server for a service with `[cell.http]`, and resolves to its Unix socket. @default such a service is refused */
  readonly serveSite?: () => Promise<string>;
  /** The user of PostgreSQL whose password is changing. See `withStandInRole`. */
  readonly replacedUser?: string | undefined;
  /** Called when a connection is refused or breaks. */
  readonly warn: (message: string) => void;
}

/** Throws FAILED_PRECONDITION for the schema of a service without `[cell.tcp]`. */
export function assertSpeaksTcp({ name, methods }: Schema): void {
  if (Object.hasOwn(methods, PROXY_METHODS.tcp)) return;
  const instead = Object.hasOwn(methods, PROXY_METHODS.get) ? ". A gateway takes its HTTP requests" : "";
  throw new CellError(
    "FAILED_PRECONDITION",
    `${name} takes no TCP connections: its cell.toml has no [cell.tcp]${instead}`,
  );
}

/** Whether a schema is that of a service with `[cell.http]`. */
export function speaksHttp({ methods }: Schema): boolean {
  return Object.hasOwn(methods, PROXY_METHODS.get);
}

/** A port that leads to a service with `[cell.tcp]`, `[cell.http]` or `[cell.ports]`. */
export class Tunnel {
  readonly #server: Server;
  /** The number of calls of each client. */
  readonly #clients = new Map<RemoteService, number>();
  #site: Promise<string> | undefined;
  #isClosed = false;
  #warned = { message: "", atMs: 0 };

  constructor(private readonly options: TunnelOptions) {
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => this.carry(socket));
  }

  /** Carries a connection, also one that another server has accepted. */
  carry(socket: Socket, exposedPort: number | undefined = this.options.exposedPort): void {
    socket.on("error", () => {});
    void outsideCalls(() => this.#serve(socket, exposedPort));
  }

  /** Resolves to the port; the system chooses one for 0. The listener does not keep the process alive. */
  async listen(port: number, host = "127.0.0.1"): Promise<number> {
    await once(this.#server.listen({ host, port }).unref(), "listening");
    enlargeAcceptQueue(descriptorOf(this.#server));
    return (this.#server.address() as AddressInfo).port;
  }

  /** The clients that carry connections. */
  busyClients(): RemoteService[] {
    return [...this.#clients].flatMap(([client, calls]) => calls > 0 ? [client] : []);
  }

  /** Closes the port. The connections go on. */
  stopListening(): void {
    this.#isClosed = true;
    this.#server.close();
  }

  /** Closes the port and all connections. */
  async close(): Promise<void> {
    this.stopListening();
    await Promise.all([...this.#clients.keys()].map((client) => client.close()));
  }

  async #serve(socket: Socket, exposedPort: number | undefined): Promise<void> {
    const refusal = this.options.admit(socket);
    if (refusal !== undefined) return this.#refuse(socket, `a connection was refused: ${refusal}`);
    const [client, calls] = [...this.#clients].find(([, calls]) => calls < CALLS_PER_CLIENT_MAX) ??
      [this.options.open(), 0];
    this.#clients.set(client, calls + 1);
    try {
      const { publicPort, replacedUser } = this.options;
      const read: Reader = () =>
        replacedUser === undefined ? received(socket) : withStandInRole(received(socket), replacedUser);
      if (publicPort !== undefined) return await relayToPort(socket, read, client, PROXY_METHODS.port, publicPort);
      if (exposedPort !== undefined && await relayToExposed(socket, read, client, exposedPort)) return;
      const input = new ReplayableInput(read());
      await relay(socket, input, client).catch(async (error: unknown) => {
        // The client refuses a method that the service lacks before it sends anything.
        const schema = client.connectedSchema();
        const { serveSite } = this.options;
        if (schema && serveSite && speaksHttp(schema)) {
          return await relayToSite(socket, input.readLast(), await (this.#site ??= serveSite()));
        }
        if (schema !== undefined) assertSpeaksTcp(schema);
        throw error;
      });
    } catch (error) {
      if (socket.destroyed || this.#isClosed) reset(socket);
      else this.#refuse(socket, toCellError(error).message);
    } finally {
      this.#clients.set(client, this.#clients.get(client)! - 1);
    }
  }

  #refuse(socket: Socket, message: string): void {
    reset(socket);
    const nowMs = performance.now();
    if (message === this.#warned.message && nowMs - this.#warned.atMs < QUIET_MS) return;
    this.#warned = { message, atMs: nowMs };
    this.options.warn(message);
  }
}

function relay(socket: Socket, input: ReplayableInput, client: RemoteService): Promise<void> {
  return callUntilConnected(socket, client, PROXY_METHODS.tcp, {
    async attempt(call) {
      for await (const bytes of call([], input.read())) {
        input.forget();
        await send(socket, bytes);
      }
    },
    isRepeatable: (mayHaveStarted) => input.canReplay && !mayHaveStarted,
  });
}

/**
 * Like `relay`, but sends nothing until an instance has confirmed the connection. Until then every failure may be retried,
 * also that of a call to a node that has just died, and no bytes of strangers are kept for it.
 */
function relayToPort(socket: Socket, read: Reader, client: RemoteService, method: string, port: number): Promise<void> {
  let isConfirmed = false;
  return callUntilConnected(socket, client, method, {
    async attempt(call) {
      const confirmed = Promise.withResolvers<boolean>();
      const input = async function* (): AsyncGenerator<Uint8Array> {
        if (await confirmed.promise) yield* read();
      };
      try {
        for await (const bytes of call([port], input())) {
          if (isConfirmed) await send(socket, bytes);
          else confirmed.resolve(isConfirmed = true);
        }
      } finally {
        confirmed.resolve(false);
      }
    },
    isRepeatable: () => !isConfirmed,
  });
}

/** Returns false, and has read nothing, if Cell serves the peer itself, and `port` means its site or its one TCP port. */
async function relayToExposed(socket: Socket, read: Reader, client: RemoteService, port: number): Promise<boolean> {
  try {
    await relayToPort(socket, read, client, PROXY_METHODS.exposed, port);
    return true;
  } catch (error) {
    const schema = client.connectedSchema();
    if (schema === undefined || Object.hasOwn(schema.methods, PROXY_METHODS.exposed)) throw error;
    if (port === MAIN_PORT || port === HTTP_PORT || Object.hasOwn(schema.methods, PROXY_METHODS.tcp)) return false;
    throw new CellError("FAILED_PRECONDITION", `${schema.name} has not declared port ${port}`, { cause: error });
  }
}

/** Begins to read the bytes that a client sends. */
type Reader = () => AsyncIterableIterator<Uint8Array>;

/** Calls the method that carries a connection. `input` is its last argument. */
type ConnectionCall = (args: readonly unknown[], input: AsyncIterator<Uint8Array>) => AsyncIterable<Uint8Array>;

interface Attempts {
  /** Carries the connection to its end, in one call. */
  attempt(call: ConnectionCall): Promise<void>;
  /** Whether another attempt would neither lose nor repeat any bytes. */
  isRepeatable(mayHaveStarted: boolean): boolean;
}

/** Makes attempts as `ConnectRetries` allows, and closes the socket after the one that succeeds. */
async function callUntilConnected(
  socket: Socket,
  client: RemoteService,
  method: string,
  { attempt, isRepeatable }: Attempts,
): Promise<void> {
  const broken = new AbortController();
  socket.once("error", () => broken.abort());
  const options = { signal: broken.signal, ...method === PROXY_METHODS.exposed && EXPOSED_CALL };
  const retries = new ConnectRetries();
  const startMs = performance.now();
  let wasSent = false;
  const call: ConnectionCall = (args, input) => {
    wasSent = false;
    const watched = { [Symbol.asyncIterator]: () => (wasSent = true, input) };
    return client.stream(method, [...args, watched], options) as AsyncIterable<Uint8Array>;
  };
  const isTransient = (thrown: unknown): boolean => {
    const error = toCellError(thrown);
    const schema = client.connectedSchema();
    if (schema !== undefined && !Object.hasOwn(schema.methods, method)) return false;
    // A client that has closed has probably given up, and its bytes could arrive after those of its next connection.
    if (socket.destroyed || (!wasSent && hasPeerClosed(descriptorOf(socket)))) return false;
    return isRepeatable(wasSent && !certainlyNotStarted(error)) &&
      retries.allowsAnother(error, wasSent, performance.now() - startMs);
  };
  await retryWithin(Infinity, () => attempt(call), isTransient, { intervalMs: RETRY_PAUSE_MS, signal: broken.signal });
  socket.destroySoon();
}

/** Buffers the first bytes of a TCP connection, so that a retry on another instance can send them again. */
class ReplayableInput {
  #reads: Promise<IteratorResult<Uint8Array>>[] | undefined = [];
  #bytes = 0;

  constructor(private readonly source: AsyncIterator<Uint8Array>) {}

  get canReplay(): boolean {
    return this.#reads !== undefined;
  }

  /** Drops the kept bytes, once an instance has started the call. */
  forget(): void {
    this.#reads = undefined;
  }

  /** Like `read`, for an attempt that is not repeated. */
  async *readLast(): AsyncGenerator<Uint8Array> {
    for await (const bytes of this.read()) {
      this.forget();
      yield bytes;
    }
  }

  /** Throws if the kept bytes were dropped, which a pending read can cause between two attempts. */
  async *read(): AsyncGenerator<Uint8Array> {
    if (this.#reads === undefined) {
      throw new CellError("ABORTED", "the connection has sent too much for another attempt");
    }
    for (const earlier of [...this.#reads]) {
      const { value, done } = await earlier;
      if (done) return;
      yield value;
    }
    for (;;) {
      const read = this.source.next();
      this.#reads?.push(read);
      const { value, done } = await read;
      if (done) return;
      if ((this.#bytes += value.length) > REPLAY_BYTES_MAX) this.forget();
      yield value;
    }
  }
}
