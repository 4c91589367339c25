import type { Handler } from "../../rpc/mod.ts";
import {
  type HttpSettings,
  PROXY_METHODS,
  type RequestHead,
  type ResponsePart,
  type SocketMessage,
} from "../proxy_protocol/mod.ts";
import { programSource } from "./program_source.ts";
import { NO_BYTES, Reply } from "./reply.ts";
import { checkedBody, checkedHead, type RequestBody, type Source } from "./request.ts";

/** What `serveHttp` serves. */
export interface HttpOptions {
  /** A program at a port of 127.0.0.1, or a default export that `isFetchExport` accepts. Undefined for a site of files. */
  readonly source: { readonly port: number } | { readonly exported: object } | undefined;
  readonly settings: HttpSettings;
  /** The absolute path of `settings.static`. */
  readonly staticFolder: string | undefined;
  /** Takes lines for the service's log. */
  readonly log: (line: string) => void;
}

/** The HTTP side of one instance. */
export interface HttpService {
  /** By the names of the proxy methods. */
  readonly handlers: Record<string, Handler>;
  /** The health check. Resolves to the reason why it fails, or to undefined. It fails when `signal` aborts. */
  check(signal: AbortSignal): Promise<string | undefined>;
  close(): void;
}

/** Makes the handlers of the proxy methods for HTTP. */
export function serveHttp(options: HttpOptions): HttpService {
  const source = sourceOf(options);
  const request = (head: RequestHead, body: RequestBody): Reply<ResponsePart> => {
    const reply = new Reply<ResponsePart>();
    source.request(head, body, reply);
    return reply;
  };
  const functions = {
    [PROXY_METHODS.get]: (head: RequestHead) => request(checkedHead(head, "none"), NO_BYTES),
    [PROXY_METHODS.request]: (head: RequestHead, body: Uint8Array) => request(checkedHead(head, body.length), body),
    [PROXY_METHODS.upload]: (head: RequestHead, body: AsyncIterable<Uint8Array>) =>
      request(checkedHead(head, undefined), checkedBody(head, body)),
    [PROXY_METHODS.webSocket]: (head: RequestHead, messages: AsyncIterable<SocketMessage>) => {
      const reply = new Reply(true);
      source.webSocket(checkedHead(head, "none"), messages, reply);
      return reply;
    },
  };
  return {
    handlers: Object.fromEntries(Object.entries(functions).map(([name, fn]) => [name, { fn }])),
    check: (signal) => checkHealth((head) => request(head, NO_BYTES), options.settings, signal),
    close: () => source.close(),
  };
}

function sourceOf({ source, log }: HttpOptions): Source {
  const warn = (message: string) => log(`warn: ${message}`);
  if (source !== undefined && "port" in source) {
    return programSource({ hostname: "127.0.0.1", port: source.port }, warn);
  }
  const unix = `\0cell-http-${crypto.randomUUID()}`;
  const { fetch = () => new Response(null, { status: 404 }) } = (source?.exported ?? {}) as { fetch?: () => Response };
  Bun.serve({ unix, fetch }).unref();
  return programSource({ unix }, warn);
}

async function checkHealth(
  get: (head: RequestHead) => Reply<ResponsePart>,
  { health, path, hosts }: HttpSettings,
  signal: AbortSignal,
): Promise<string | undefined> {
  const target = health ?? path;
  const host = hosts[0]?.replace("*", "www") ?? "localhost";
  const reply = get({ method: "GET", target, headers: ["host", host], address: "127.0.0.1" });
  const cancel = () => void reply.return();
  signal.addEventListener("abort", cancel);
  if (signal.aborted) cancel();
  try {
    const status = (await reply.next()).value?.head?.status;
    if (status === undefined) return `GET ${target} got no answer in time`;
    return status < (health === undefined ? 500 : 400) ? undefined : `GET ${target} answered ${status}`;
  } catch (error) {
    return (error as Error).message;
  } finally {
    signal.removeEventListener("abort", cancel);
    cancel();
  }
}
