import { rmSync } from "node:fs";
import { join } from "node:path";
import { COMMAND_SERVICE } from "../../base/mod.ts";
import { holdSocket, makeTemporaryFolder } from "../../host/sys/mod.ts";
import { TRACES_VARIABLE } from "../../rpc/recording/mod.ts";
import { errorResponse, REQUEST_ID_HEADER, RequestRecorder, withRequestId } from "../http_mapping/mod.ts";
import { HttpProxy } from "../proxy/mod.ts";
import { SOCKET_HANDLER } from "../websocket/mod.ts";
import { requestTarget } from "./request_target.ts";
import { withProof } from "../../service/proxy_protocol/mod.ts";
import { relayedParts } from "../../service/tcp/mod.ts";

/** The client's address that the site is told. It is not loopback, which programs trust. */
const CLIENT_ADDRESS = "10.0.2.100";

/**
 * Answers HTTP for a site that another service names in `uses`, and returns the path of the Unix socket. On Linux only
 * this process can connect to it. The listener does not keep the process alive.
 */
export function serveUsedSite(service: string, caller: string | undefined, log: (line: string) => void): string {
  const proxy = new HttpProxy({
    name: caller ?? COMMAND_SERVICE,
    // The caller is often a reverse proxy, so its X-Forwarded-* headers pass.
    trustedProxies: [CLIENT_ADDRESS],
    tracer: undefined,
    recorder: new RequestRecorder(process.env[TRACES_VARIABLE]),
    stopping: new AbortController().signal,
    log,
  });
  const site = { service, path: "/" };
  const folder = makeTemporaryFolder("cell-");
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true });
  const unix = join(folder, "http");
  Bun.serve({
    unix,
    development: false,
    maxRequestBodySize: Number.MAX_SAFE_INTEGER,
    async fetch(request, server) {
      withRequestId(request, request.headers.get(REQUEST_ID_HEADER));
      const { method, client } = relayedParts(request);
      const seen = proxy.headOf(request, server, requestTarget(request.url).text, CLIENT_ADDRESS);
      const head = withProof({ ...seen, method }, "trusted");
      // The log and the traces would name the method that the relay has put in.
      if (method !== request.method) Object.defineProperty(request, "method", { value: method });
      const response = await proxy.answer({ request, server, service, site, head, signal: request.signal, client });
      return response && proxy.finish(request, response, site);
    },
    websocket: SOCKET_HANDLER,
    error: errorResponse,
    // Bun's types lack this option for Unix sockets. Its default would cut off a slow answer.
    ...{ idleTimeout: 0 } as object,
  }).unref();
  return holdSocket(unix, removeFolder).path;
}
