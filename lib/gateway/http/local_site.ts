import { CellError, errorCode } from "../../base/mod.ts";
import { parseNodeFile } from "../../host/home/mod.ts";
import { TRACES_VARIABLE } from "../../rpc/recording/mod.ts";
import type { HttpSettings } from "../../service/http_settings/mod.ts";
import { Gate } from "../access/mod.ts";
import { ClusterView } from "../cluster/mod.ts";
import { errorResponse, refusal, RequestRecorder } from "../http_mapping/mod.ts";
import { HttpProxy, IDLE_SECONDS, statusResponse } from "../proxy/mod.ts";
import { SOCKET_HANDLER } from "../websocket/mod.ts";
import { CallHandler } from "./call_handler.ts";
import { requestTarget } from "./request_target.ts";
import { ServiceClients } from "./service_clients.ts";
import { SiteHandler } from "./site_handler.ts";

/** The allowed Host values. Other names are refused to prevent DNS rebinding. */
const LOCAL_HOST = /^(?:(?:[\w-]+\.)*localhost|127\.0\.0\.1)(?::\d+)?$/i;

/** The options of `serveLocalSite`: the service to serve over HTTP on loopback, and the port. */
export interface LocalSiteOptions {
  /** The service to serve. The calls to it are made under its own name. */
  readonly service: string;
  readonly settings: HttpSettings;
  /** The port to listen on; 0 lets the system choose. */
  readonly port: number;
  readonly log: (line: string) => void;
}

/**
 * Answers HTTP for one service at 127.0.0.1 as a gateway does, for `cell run`. Returns the URL. The listener does not keep the
 * process alive. Throws FAILED_PRECONDITION if it cannot have the port.
 */
export function serveLocalSite({ service, settings, port, log }: LocalSiteOptions): string {
  const stopping = new AbortController().signal;
  // This view is never updated. Only the access check for sandboxed callers needs the cluster's state, and this
  // listener does not detect such callers.
  const view = new ClusterView(parseNodeFile("node.toml", '[node]\nid = "local"'), stopping);
  const gate = new Gate({
    hosts: { serviceIn: () => undefined },
    tokens: {
      use() {
        throw refusal("UNAUTHENTICATED", "cell run takes no tokens");
      },
    },
    localServices: { grantOf: () => undefined },
    proxies: { onOpenRequest() {} },
    origins: [],
    needsToken: false,
  });
  const clients = new ServiceClients({ name: service, view, services: { names: new Set([service]) } });
  const recorder = new RequestRecorder(process.env[TRACES_VARIABLE]);
  const proxy = new HttpProxy({ name: service, trustedProxies: [], tracer: undefined, recorder, stopping, log });
  const handler = new SiteHandler(view, gate, new CallHandler(clients, stopping, undefined, recorder), proxy);
  const site = {
    service,
    hosts: [...settings.hosts],
    path: settings.path,
    methods: settings.methods ?? null,
    hasPassword: settings.password !== undefined,
    settings,
  };
  try {
    const server = Bun.serve({
      hostname: "127.0.0.1",
      port,
      development: false,
      reusePort: false,
      idleTimeout: IDLE_SECONDS,
      maxRequestBodySize: Number.MAX_SAFE_INTEGER,
      fetch: async (request, server) => {
        const host = request.headers.get("host") ?? "";
        const response = LOCAL_HOST.test(host) || site.hosts.includes(host.replace(/:\d+$/, ""))
          ? await handler.answer(request, server, site, true, requestTarget(request.url))
          : statusResponse(403);
        return response && proxy.finish(request, response, site);
      },
      websocket: SOCKET_HANDLER,
      error: errorResponse,
    });
    server.unref();
    return `http://127.0.0.1:${server.port}${settings.path}`;
  } catch (error) {
    throw new CellError("FAILED_PRECONDITION", `listening at port ${port}, which $PORT names: ${errorCode(error)}`);
  }
}
