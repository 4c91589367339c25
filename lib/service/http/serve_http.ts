import { counted, LineQuota, MINUTE } from "../../base/mod.ts";
import { type Handler, markHealthCheck } from "../../rpc/mod.ts";
import { PROXY_METHODS, type RequestHead, type SocketMessage, upgradeMethodOf } from "../proxy_protocol/mod.ts";
import type { HttpSettings } from "../http_settings/mod.ts";
import { FetchSource } from "./fetch_source.ts";
import { checkHealth } from "./health_check.ts";
import { programSource } from "./program_source.ts";
import { NO_BYTES, Reply } from "./reply.ts";
import { checkedBody, checkedHead, type RequestBody, type Source } from "./request.ts";
import { StaticFiles } from "./static_files.ts";
import { NO_SOURCE, withStaticFiles } from "./static_source.ts";
import { UnansweredReplies } from "./unanswered_replies.ts";

/** The maximum number of log entries for failed requests per minute, since any client can cause them. */
const LOG_ENTRIES_MAX = 20;

/** The options of `serveHttp`. */
export interface HttpOptions {
  /**
   * A program at a port of `host`, which is 127.0.0.1 by default, or a default export that `isFetchExport` accepts.
   * Undefined for a site of files.
   */
  readonly source: { readonly port: number; readonly host?: string } | { readonly exported: object } | undefined;
  readonly settings: HttpSettings;
  /** The absolute path of `settings.static`. */
  readonly staticFolder: string | undefined;
  /** The service's asset folder (`../assets`), if it is deployed. */
  readonly assetFolder?: string | undefined;
  /** Writes a line to the service's log. */
  readonly log: (line: string) => void;
}

/** The HTTP side of one instance. */
export interface HttpService {
  /** The handlers, by the name of their proxy method. */
  readonly handlers: Record<string, Handler>;
  /**
   * The health check. Resolves to the reason why it fails, or to undefined. It fails when `signal` aborts. `onStatus`
   * gets the status of the answer, or undefined if none came.
   */
  check(signal: AbortSignal, onStatus?: (status: number | undefined) => void): Promise<string | undefined>;
  /** Whether a request waits for the head of its response. */
  isAwaited(): boolean;
  close(): void;
}

/** Makes the handlers of the proxy methods for HTTP. Throws if the static folder is missing, or Bun refuses the export. */
export function serveHttp(options: HttpOptions): HttpService {
  const { settings, staticFolder, assetFolder } = options;
  const log = rateLimited(options.log);
  const files = staticFolder === undefined ? undefined : new StaticFiles(staticFolder, settings.path, assetFolder, log);
  const behind = sourceOf(options.source, log);
  const source = files === undefined ? behind : withStaticFiles(behind, files, settings.spa);
  const unanswered = new UnansweredReplies();
  const request = (head: RequestHead, body: RequestBody): Reply => {
    // Requests for "/" never count as health checks, since real visitors make them too.
    if (head.target === settings.health && head.target !== "/") markHealthCheck();
    const reply = new Reply();
    unanswered.add(reply);
    source.request(head, body, reply);
    return reply;
  };
  const functions = {
    [PROXY_METHODS.get]: (head: RequestHead) => request(checkedHead(head, "none"), NO_BYTES),
    [PROXY_METHODS.request]: (head: RequestHead, body: Uint8Array) => request(checkedHead(head, body.length), body),
    [PROXY_METHODS.upload]: (head: RequestHead, body: AsyncIterable<Uint8Array>) => {
      const reply = new Reply();
      source.request(checkedHead(head, undefined), checkedBody(head, body, reply), reply);
      return reply;
    },
    [PROXY_METHODS.webSocket]: (head: RequestHead, messages: AsyncIterable<SocketMessage>) => {
      const reply = new Reply(true);
      if (upgradeMethodOf(head) === undefined) source.webSocket(checkedHead(head, "none"), messages, reply);
      else if (source.upgrade !== undefined) source.upgrade(head, messages, reply);
      // The gateway then refuses the request. With an error, any visitor could have the release rolled back.
      else reply.end();
      return reply;
    },
  };
  return {
    handlers: Object.fromEntries(Object.entries(functions).map(([name, fn]) => [name, { fn }])),
    // Bypass the static files, which would hide a failing program.
    check: (signal, onStatus) => checkHealth(behind === NO_SOURCE ? source : behind, settings, signal, onStatus),
    isAwaited: () => unanswered.hasAny(),
    close: () => source.close(),
  };
}

function sourceOf(source: HttpOptions["source"], log: (line: string) => void): Source {
  if (source === undefined) return NO_SOURCE;
  if ("exported" in source) return new FetchSource(source.exported, log);
  const address = { hostname: source.host ?? "127.0.0.1", port: source.port };
  return programSource(address, (message) => log(`warn: ${message}`));
}

function rateLimited(log: (line: string) => void): (line: string) => void {
  const quota = new LineQuota(LOG_ENTRIES_MAX, MINUTE);
  return (line) => {
    const leftOut = quota.take(performance.now());
    if (leftOut === undefined) return;
    if (leftOut > 0) log(`warn: ${counted(leftOut, "failed request was", "failed requests were")} not logged`);
    log(line);
  };
}
