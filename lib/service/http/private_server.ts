import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { outsideCalls } from "../../rpc/mod.ts";
import type { RequestHead } from "../proxy_protocol/mod.ts";
import { type FetchExport, hasRoutes } from "./fetch_export.ts";
import { programSource } from "./program_source.ts";
import type { Source } from "./request.ts";
import { holdSocket } from "../../host/sys/mod.ts";

/**
 * The header that passes the client's address to the private `Bun.serve`. The user's request handlers do not see it.
 */
const ADDRESS_HEADER = "x-cell-client-address";

/** A function in a module's default export that answers an HTTP request, such as `fetch`. */
export type RequestHandler = NonNullable<FetchExport["fetch"]>;

/** The callbacks that a private server needs from its `FetchSource`. */
export interface PrivateServerOwner {
  /** Calls a request handler from the module's default export. `address` is the client's address. */
  call(handler: RequestHandler, request: Request, address: string): unknown;
  /** The response to an error that a handler has thrown. */
  recover(error: unknown): Promise<Response>;
  warn(message: string): void;
}

/** A `Bun.serve` for the features of an export that require one: WebSockets and `routes`. */
export interface PrivateServer extends Source {
  readonly server: Bun.Server<unknown>;
}

/** Starts the server at a Unix socket in a private folder. */
export function startPrivateServer(exported: FetchExport, owner: PrivateServerOwner): PrivateServer {
  const adapted = (route: unknown): unknown => {
    if (typeof route === "function") return (request: Request) => answer(route as RequestHandler, request, owner);
    if (Object.getPrototypeOf(route ?? false) !== Object.prototype) return route;
    return Object.fromEntries(Object.entries(route!).map(([key, value]) => [key, adapted(value)]));
  };
  const folder = mkdtempSync(join(tmpdir(), "cell-"));
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true });
  try {
    const options = {
      unix: join(folder, "http"),
      fetch: adapted(exported.fetch ?? (() => new Response(null, { status: 404 }))),
      ...hasRoutes(exported) && { routes: adapted({ ...exported.routes }) },
      ...exported.websocket && { websocket: exported.websocket },
      error: owner.recover,
      development: false,
      idleTimeout: 0,
      maxRequestBodySize: Number.MAX_SAFE_INTEGER,
    };
    const server = outsideCalls(() => Bun.serve(options as unknown as Bun.Serve.Options<unknown>));
    const socket = holdSocket(options.unix, removeFolder);
    const source = programSource({ unix: socket.path }, owner.warn);
    return {
      server,
      request: (head, body, reply) => source.request(withAddress(head), body, reply),
      webSocket: (head, messages, reply) => source.webSocket(withAddress(head), messages, reply),
      close() {
        source.close();
        void server.stop(true);
        socket.release();
      },
    };
  } catch (error) {
    removeFolder();
    throw error;
  }
}

function withAddress(head: RequestHead): RequestHead {
  return { ...head, headers: [ADDRESS_HEADER, encodeURI(head.address), ...head.headers] };
}

function answer(handler: RequestHandler, request: Request, owner: PrivateServerOwner): unknown {
  const { headers } = request;
  const address = decodeURI(headers.get(ADDRESS_HEADER)!.split(",", 1)[0]!);
  headers.delete(ADDRESS_HEADER);
  if (headers.get("x-forwarded-proto") === "https") {
    Object.defineProperty(request, "url", { value: request.url.replace("http:", "https:") });
  }
  return owner.call(handler, request, address);
}
