import { CellError, ConnectionQuota, errorCode, toCellError } from "../../base/mod.ts";
import { serveItem } from "./serve_package_or_history.ts";
import { ITEMS_PATH } from "./dht_peers.ts";

/** The maximum number of concurrent downloads, in total and for one address. Each holds a file open. */
export const DOWNLOADS_MAX = 256;
export const ADDRESS_DOWNLOADS_MAX = 32;
/** The idle timeout after which a peer that reads nothing is disconnected. */
const IDLE_SECONDS = 30;
/** The time for the headers of a connection's first request, which the runtime rounds up to 12 s. */
const FIRST_HEADERS_SECONDS = 10;

/** The options of the HTTP server that offers packages and histories to peers. */
export interface ItemServerOptions {
  readonly host: string;
  /** The port to listen on, or 0 for any free port. */
  readonly port: number;
  log(line: string): void;
}

/** A server that is listening. */
export interface ItemServer extends AsyncDisposable {
  readonly port: number;
}

/**
 * Serves the items of `serveItem` over HTTP, read-only. The list of authors is not served, so that an unauthenticated
 * peer gets only items whose names it knows. Throws UNAVAILABLE if it cannot listen on the address.
 */
export function startItemServer({ host, port, log }: ItemServerOptions): ItemServer {
  const quota = new ConnectionQuota({ max: DOWNLOADS_MAX, nodeMax: ADDRESS_DOWNLOADS_MAX });
  try {
    const server = Bun.serve({ hostname: host, port, ...itemHandler(serveItem, quota, log) });
    return { port: server.port!, [Symbol.asyncDispose]: () => server.stop(true) };
  } catch (error) {
    const why = errorCode(error) === "EADDRINUSE" ? "the port is taken, or the address is not this machine's" : error;
    throw new CellError("UNAVAILABLE", `listening at ${host}, port ${port}: ${why}`, { cause: error });
  }
}

/**
 * Like `startItemServer`, at a Unix socket behind a port that limits each address. `serve` streams an item, or throws
 * NOT_FOUND before its first byte.
 */
export function startItemSocket(path: string, serve: typeof serveItem, log: (line: string) => void): AsyncDisposable {
  const quota = new ConnectionQuota({ max: DOWNLOADS_MAX, nodeMax: DOWNLOADS_MAX });
  // The runtime has `idleTimeout` for Unix sockets too; its type declarations do not.
  const server = Bun.serve({ unix: path, ...itemHandler(serve, quota, log) as Omit<ItemHandler, "idleTimeout"> });
  return { [Symbol.asyncDispose]: () => server.stop(true) };
}

type ItemHandler = ReturnType<typeof itemHandler>;

function itemHandler(serve: typeof serveItem, quota: ConnectionQuota, log: (line: string) => void) {
  const answer = async (request: Request, address: string): Promise<Response> => {
    if (request.method !== "GET") return new Response("read-only\n", { status: 405, headers: { allow: "GET" } });
    const path = URL.parse(request.url, "http://host")?.pathname ?? "";
    const item = path.startsWith(ITEMS_PATH) ? path.slice(ITEMS_PATH.length) : "";
    if (!item.includes("/")) return new Response("not found\n", { status: 404 });
    try {
      return await itemResponse(serve(item), quota.take(address, "lending"), request.signal);
    } catch (thrown) {
      const { code, message } = toCellError(thrown);
      if (code === "NOT_FOUND") return new Response("not found\n", { status: 404 });
      if (code === "RESOURCE_EXHAUSTED") return new Response("too many downloads at once\n", { status: 429 });
      // Only log the message, since it contains paths of this machine.
      log(`warn: lending ${item}: ${message}`);
      return new Response("this copy is damaged\n", { status: 500 });
    }
  };
  return {
    idleTimeout: FIRST_HEADERS_SECONDS,
    development: false,
    maxRequestBodySize: 1,
    fetch(request: Request, self: Bun.Server<undefined>): Promise<Response> {
      self.timeout(request, IDLE_SECONDS);
      return answer(request, self.requestIP(request)?.address ?? "");
    },
  };
}

/**
 * Streams an item as a response. Reading the first chunk determines the status, and the rest is read as the peer
 * consumes it.
 */
async function itemResponse(
  chunks: ReturnType<typeof serveItem>,
  slot: Disposable,
  signal: AbortSignal,
): Promise<Response> {
  const end = async (): Promise<void> => {
    slot[Symbol.dispose]();
    await chunks.return();
  };
  const next = () =>
    chunks.next().catch(async (error: unknown) => {
      await end();
      throw error;
    });
  signal.addEventListener("abort", end);
  let first: IteratorResult<Uint8Array, void> | undefined = await next();
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = first ?? await next();
      first = undefined;
      if (!done) return controller.enqueue(value);
      await end();
      controller.close();
    },
    cancel: end,
  });
  return new Response(body, { headers: { "content-type": "application/octet-stream" } });
}
