import { afterEach } from "bun:test";
import { type AddressInfo, createServer as createTcpServer, type Socket } from "node:net";
import type { CellError } from "../../../base/mod.ts";
import { createClient, createServer, type RpcClient, type RpcServer } from "../../../rpc/mod.ts";
import { takeLinks } from "../../../rpc/testing/test_transports.ts";
import { finishSchema, type Schema } from "../../../schema/mod.ts";
import {
  PROXY_METHODS,
  type RequestHead,
  type ResponsePart,
  type SocketMessage,
  type SocketPart,
  withProxyMethods,
} from "../../proxy_protocol/mod.ts";
import type { HttpSettings } from "../../http_settings/mod.ts";
import { guarded, type SiteGuard } from "../site_guard.ts";
import { type HttpOptions, type HttpService, serveHttp } from "../serve_http.ts";

/** `[cell.http]` without a key. */
export const SETTINGS: HttpSettings = { hosts: [], path: "/", spa: false };
/** Of a service that has only the proxy methods for HTTP. */
export const SCHEMA: Schema = withProxyMethods(finishSchema({ name: "web", methods: {}, types: {} }), {
  http: SETTINGS,
  isTcp: false,
});

/** A whole response, and how its call ended. */
export interface Answer {
  status: number | undefined;
  headers: Headers;
  bytes: Buffer;
  text: string;
  parts: ResponsePart[];
  error: CellError | undefined;
}

/** The head of a request to the host "web". */
export function headOf(method: string, target: string, ...headers: string[]): RequestHead {
  return { method, target, headers: ["host", "web", ...headers], address: "192.0.2.7" };
}

/** Reads a call's response. */
export async function answerOf(stream: AsyncIterable<unknown>): Promise<Answer> {
  const parts: ResponsePart[] = [];
  let error: CellError | undefined;
  try {
    for await (const part of stream) parts.push((part as SocketPart).response ?? part as ResponsePart);
  } catch (thrown) {
    error = thrown as CellError;
  }
  const { status, headers: list = [] } = parts[0]?.head ?? {};
  const headers = new Headers();
  for (let i = 0; i < list.length; i += 2) headers.append(list[i]!, list[i + 1]!);
  const bytes = Buffer.concat(parts.map((part) => part.bytes));
  return { status, headers, bytes, text: bytes.toString(), parts, error };
}

/** `serveHttp` behind a server of calls, and a client of that. */
export class ServedHttp {
  readonly lines: string[] = [];
  readonly http: HttpService;
  readonly server: RpcServer;
  readonly client: RpcClient;

  constructor(
    source: HttpOptions["source"],
    settings: Partial<HttpSettings>,
    staticFolder: string | undefined,
    guard?: SiteGuard,
  ) {
    const log = (line: string) => void this.lines.push(line);
    this.http = serveHttp({ source, settings: { ...SETTINGS, ...settings }, staticFolder, log });
    this.server = createServer({
      schema: SCHEMA,
      handlers: guarded(this.http.handlers, guard ? [guard] : []),
      instance: "web@1",
      shedsLoad: true,
      log: ({ level, message }) => level === "debug" || log(message),
    });
    const [serverLink, clientLink] = takeLinks();
    this.server.accept(serverLink);
    this.client = createClient(clientLink, { schema: SCHEMA });
  }

  /** Begins a call of a proxy method. */
  call(method: keyof typeof PROXY_METHODS, ...args: unknown[]): AsyncGenerator<ResponsePart, void, void> {
    return this.client.stream(PROXY_METHODS[method], args) as AsyncGenerator<ResponsePart, void, void>;
  }

  get(target: string, ...headers: string[]): Promise<Answer> {
    return answerOf(this.call("get", headOf("GET", target, ...headers)));
  }

  head(target: string): Promise<Answer> {
    return answerOf(this.call("get", headOf("HEAD", target)));
  }

  post(target: string, body: string, ...headers: string[]): Promise<Answer> {
    return answerOf(this.call("request", headOf("POST", target, ...headers), Buffer.from(body)));
  }

  /** Opens a WebSocket. `next` gives the response first, and then the messages. */
  webSocket(target: string, ...headers: string[]) {
    let send!: (message: SocketMessage) => void;
    const messages = new ReadableStream<SocketMessage>({ start: (queue) => void (send = queue.enqueue.bind(queue)) });
    const parts = this.call("webSocket", headOf("GET", target, ...headers), messages);
    return { send, parts, next: async () => (await parts.next()).value as SocketPart | undefined };
  }
}

/** Makers of servers that end with each test of a file. */
export function httpFixtures() {
  const cleanUps: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });
  return {
    serve(
      source: HttpOptions["source"],
      settings: Partial<HttpSettings> = {},
      staticFolder?: string,
      guard?: SiteGuard,
    ): ServedHttp {
      const served = new ServedHttp(source, settings, staticFolder, guard);
      cleanUps.push(() => served.http.close(), () => served.client.close());
      return served;
    },
    /** A program on loopback that gets the bytes of its connections, one character each. */
    async rawProgram(onData: (text: string, socket: Socket) => void): Promise<{ port: number }> {
      const server = createTcpServer((socket) => {
        cleanUps.push(() => socket.destroy());
        socket.on("error", () => {}).on("data", (bytes) => onData(bytes.toString("latin1"), socket));
      });
      await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
      cleanUps.push(() => void server.close());
      return { port: (server.address() as AddressInfo).port };
    },
  };
}
