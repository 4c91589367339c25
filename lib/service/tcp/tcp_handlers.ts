import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { CellError, errorCode } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import { currentActiveCall, type Handler, ownRefusal } from "../../rpc/mod.ts";
import { PROXY_METHODS } from "../proxy_protocol/mod.ts";
import { PostgresSession } from "./postgres_session.ts";
import { received, reset, send } from "./socket_streams.ts";

/** The address of a program. A connection to it first waits for `untilOpen`. */
export interface Target extends ListenAddress {
  readonly untilOpen?: (signal: AbortSignal | undefined) => Promise<unknown>;
  /** The address from which a connection comes. Without one, the system chooses. */
  readonly localAddress?: string;
}

const LOOPBACK = "127.0.0.1";
const END = new Uint8Array(0);
/** The first item of `$cell_port` and `$cell_exposed`. */
const CONFIRMATION = new Uint8Array(0);
/**
 * The options that a call of `$cell_exposed` needs. A gateway of Cell 0.2.0 takes the method for a typed one and offers
 * it to HTTP clients, but it never sends an empty `http`.
 */
export const EXPOSED_CALL: { readonly http: Uint8Array } = { http: new Uint8Array(0) };

/** The handler of `$cell_tcp` for a program that listens at a port of `host`. */
export function tcpHandlers(port: number, host = LOOPBACK): Record<string, Handler> {
  const fn = (bytes: AsyncIterable<Uint8Array>) => relay({ port, host }, bytes, currentActiveCall());
  return { [PROXY_METHODS.tcp]: { fn } };
}

/** The handler of `$cell_port`. `targetOf` returns the program's address for a public port, or why it has none. */
export function portHandlers(targetOf: (publicPort: number) => Target | string): Record<string, Handler> {
  const fn = (publicPort: number, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> => {
    const target = targetOf(publicPort);
    if (typeof target === "string") throw ownRefusal(new CellError("UNAVAILABLE", target, { retryable: true }));
    return relay(target, bytes, currentActiveCall(), CONFIRMATION);
  };
  return { [PROXY_METHODS.port]: { fn } };
}

/** The handler of `$cell_exposed` for an image that listens at `ports` of `host`. */
export function exposedHandlers(ports: readonly number[], host: string): Record<string, Handler> {
  return numberedPortHandlers((port) =>
    ports.includes(port) ? { host, port } : `this release has no port ${port} in expose`
  );
}

/** The handler of `$cell_exposed`. `targetOf` returns the program's address for a port, or why it has none. */
export function numberedPortHandlers(targetOf: (port: number) => Target | string): Record<string, Handler> {
  const forServices = (port: number): Target | string => {
    if (currentActiveCall()?.http?.length === 0) return targetOf(port);
    const why = "only services reach this port, and not through a gateway";
    throw ownRefusal(new CellError("PERMISSION_DENIED", why));
  };
  return { [PROXY_METHODS.exposed]: portHandlers(forServices)[PROXY_METHODS.port]! };
}

/** Connects to a port of `host`. Throws UNAVAILABLE, as an error after which a call may be repeated. */
export async function connectToPort(
  port: number,
  signal: AbortSignal | undefined,
  host = LOOPBACK,
  localAddress?: string,
): Promise<Socket> {
  const socket = connect({ host, port, ...localAddress && { localAddress }, allowHalfOpen: true, noDelay: true });
  socket.on("error", () => {});
  try {
    await once(socket, "connect", signal && { signal });
    return socket;
  } catch (error) {
    socket.destroy();
    const why = signal?.aborted ? "no answer in time" : errorCode(error);
    throw ownRefusal(new CellError("UNAVAILABLE", `connecting to the program's port: ${why}`, { retryable: true }));
  }
}

async function* relay(
  { port, host, untilOpen, localAddress }: Target,
  bytes: AsyncIterable<Uint8Array>,
  call: ReturnType<typeof currentActiveCall>,
  firstItem?: Uint8Array,
): AsyncGenerator<Uint8Array> {
  const signal = call?.signal;
  if (untilOpen !== undefined) await untilOpen(signal);
  const socket = await connectToPort(port, signal, host, localAddress);
  const closed = new Promise((resolve) => socket.once("close", resolve));
  const abort = (): void => reset(socket);
  signal?.addEventListener("abort", abort);
  const forward = async (): Promise<void> => {
    for await (const chunk of bytes) if (chunk.length > 0) await send(socket, chunk);
    await send(socket, END);
  };
  forward().catch(abort);
  try {
    if (firstItem !== undefined) yield firstItem;
    const session = new PostgresSession();
    for await (const chunk of received(socket)) {
      session.onReceived(chunk);
      if (call !== undefined) call.isInTransaction = session.isInTransaction;
      yield chunk;
    }
    // A server that ends the session sends no further status.
    if (call !== undefined) call.isInTransaction = false;
    yield END;
    await closed;
  } catch (error) {
    throw new CellError("ABORTED", `the program's connection broke: ${errorCode(error)}`);
  } finally {
    signal?.removeEventListener("abort", abort);
    abort();
  }
}
