import { orElse } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import { LogFile, repeatsLogName } from "../../host/logs/mod.ts";
import { TRACES_VARIABLE } from "../../rpc/recording/mod.ts";
import { tracerFromEnvironment } from "../../rpc/tracing/mod.ts";
import { EMPTY_GRANT, type Gate } from "../access/mod.ts";
import { DEV_VARIABLE } from "../../service/agent_api/mod.ts";
import { isDeployVisit } from "../../service/proxy_protocol/mod.ts";
import { causedBy, errorResponse, HttpError, quoted, refusal, RequestRecorder } from "../http_mapping/mod.ts";
import type { Gateway, StartedPart } from "../context/mod.ts";
import { serveOpenApi } from "../openapi/mod.ts";
import { finishRoute } from "./compression.ts";
import { allowOrigin, preflightResponse } from "./cors.ts";
import { CallHandler } from "./call_handler.ts";
import { Outage } from "./outage_errors.ts";
import { ServiceClients } from "./service_clients.ts";
import {
  FIRST_HEADERS_SECONDS,
  hostName,
  HttpProxy,
  IDLE_SECONDS,
  SiteDirectory,
  type SiteMatch,
  statusResponse,
} from "../proxy/mod.ts";
import { type ClientSocket, SOCKET_HANDLER } from "../websocket/mod.ts";
import { decodedSegment, type RequestTarget, requestTarget } from "./request_target.ts";
import { SiteHandler } from "./site_handler.ts";

const UPGRADED = 101;
/** `localhost` or an IP address, which nearly always means the gateway itself. */
const ADDRESS_HOST = /^(?:localhost|[\d.]+|\[.*\])(?::\d+)?$/;
const CALL_PATH = /^\/([a-z][a-z0-9-]*)\/([^/]+)\/?$/i;

type Server = Bun.Server<ClientSocket>;

/** The objects that the public listeners share with the HTTP listener, so that their limits hold for all together. */
export interface SiteServing {
  readonly sites: SiteDirectory;
  readonly proxy: HttpProxy;
  handlerFor(gate: Gate): SiteHandler;
}

/** Opens the HTTP listener. */
export async function serveHttp(gateway: Gateway): Promise<StartedPart & SiteServing> {
  const { name, env, log, view, stopping, settings } = gateway;
  const clients = new ServiceClients(gateway);
  const tracer = await tracerFromEnvironment({ service: name, instance: name, release: undefined, env, log });
  const recorder = new RequestRecorder(env[TRACES_VARIABLE]);
  let repeats: LogFile | undefined;
  const logRepeat = (line: string): void => (repeats ??= new LogFile(repeatsLogName(name))).line("system", line);
  const { trustedProxies } = settings;
  const proxy = new HttpProxy({ name, trustedProxies, tracer, recorder, stopping, log, logRepeat });
  const sites = new SiteDirectory(view.feed);
  // Anonymous visitors of sites get their own memory budget for request bodies, so that they cannot use up the budget
  // of clients with tokens.
  const visitorCalls = new CallHandler(clients, stopping, tracer, recorder);
  const handlerFor = (gate: Gate): SiteHandler => new SiteHandler(view, gate, visitorCalls, proxy, sites);
  const dispatcherAt = (address: ListenAddress): Dispatcher => {
    const gate = gateway.gateAt(address);
    serveOpenApi(gateway, (service, grant) => clients.schemaOf(service, grant), gate.needsToken);
    const calls = new CallHandler(clients, stopping, tracer, recorder);
    return new Dispatcher(gateway, gate, calls, sites, handlerFor(gate), proxy);
  };
  let made: Dispatcher | undefined;
  await gateway.listeners.open("http", (address) => {
    // Create the dispatcher only once, because that adds routes, and opening the port may be retried.
    const dispatcher = made ??= dispatcherAt(address);
    const server = Bun.serve({
      hostname: address.host,
      port: address.port,
      development: false,
      reusePort: false,
      idleTimeout: FIRST_HEADERS_SECONDS,
      // Disable the runtime's body limit, because a stream of JSON lines may be endless. `request_body.ts` enforces the
      // limits.
      maxRequestBodySize: Number.MAX_SAFE_INTEGER,
      fetch: (request, server) => dispatcher.answer(request, server),
      websocket: SOCKET_HANDLER,
      error: errorResponse,
    });
    return {
      port: server.port!,
      close: (timeUp) => Promise.race([server.stop(), timeUp.then(() => void server.stop(true))]),
    };
  });
  return {
    sites,
    proxy,
    handlerFor,
    busyClients: () => [...clients.busy(), ...proxy.busyClients()],
    async stop(): Promise<void> {
      await Promise.all([clients.close(), proxy.close(), tracer?.close()]);
      repeats?.close();
    },
  };
}

/** Routes each HTTP request to a service's site, a health probe, a method call, or one of the gateway's own routes. */
class Dispatcher {
  /** The paths of the routes, which take precedence over calls. */
  readonly #routed: ReadonlySet<string>;

  constructor(
    private readonly gateway: Gateway,
    private readonly gate: Gate,
    private readonly calls: CallHandler,
    private readonly sites: SiteDirectory,
    private readonly siteHandler: SiteHandler,
    private readonly proxy: HttpProxy,
  ) {
    const { routes } = gateway;
    this.#routed = new Set(routes.routes.map(({ path }) => path));
    // Log a route's error here, because `finishRoute` replaces its response.
    routes.onError((error, { req }) => proxy.finish(req.raw, errorResponse(error)));
    routes.notFound(({ req: { method, path } }) => {
      if (!this.#routed.has(path) || method === "GET") return errorResponse(noSuchPath(path, "/SERVICE/METHOD"));
      return errorResponse(new HttpError(405, "UNIMPLEMENTED", `${path} takes GET`, { Allow: "GET, HEAD" }));
    });
  }

  /** Answers a request. Resolves to undefined after a WebSocket upgrade. */
  answer(request: Request, server: Server): Promise<Response | undefined> {
    server.timeout(request, IDLE_SECONDS);
    const target = requestTarget(request.url);
    const host = request.headers.get("host");
    const match = this.sites.find(host, target.path);
    if (match?.site !== undefined) return this.#answerSite(request, server, target, match);
    if (match === undefined && ADDRESS_HOST.test(host ?? "")) return this.#answerOwn(request, server, target);
    return this.#answerByName(request, server, target);
  }

  /** Answers a request whose Host matches no site. It refreshes the sites first, in case one was just deployed. */
  async #answerByName(request: Request, server: Server, target: RequestTarget): Promise<Response | undefined> {
    await this.sites.refresh();
    const host = request.headers.get("host");
    const match = this.sites.find(host, target.path) ??
      this.sites.ofService(orElse(() => this.gate.serviceInHost(request), undefined) ?? hostName(host));
    if (match) return await this.#answerSite(request, server, target, match);
    // Under `cell dev`, an unknown `*.localhost` name is meant for a service, which may have failed before its first
    // release.
    if (DEV_VARIABLE in process.env && hostName(host).endsWith(".localhost")) {
      const why = `no service answers at ${quoted(hostName(host))}. The output of cell dev has the errors and the URLs`;
      return this.proxy.finish(request, errorResponse(refusal("UNAVAILABLE", why)));
    }
    return await this.#answerOwn(request, server, target);
  }

  /** Answers a request for a site's host. Such a request reaches nothing else, not even the probes. */
  async #answerSite(
    request: Request,
    server: Server,
    target: RequestTarget,
    { site, isPublished, redirectTo }: SiteMatch,
  ): Promise<Response | undefined> {
    if (site === undefined || !this.siteHandler.admits(request, server, site, isPublished)) {
      return this.proxy.finish(request, statusResponse(404));
    }
    let response: Response | undefined;
    try {
      response = redirectTo === undefined
        ? await this.siteHandler.answer(request, server, site, isPublished, target)
        : this.siteHandler.redirect(request, server, redirectTo, target);
    } catch (error) {
      response = errorResponse(error);
    }
    if (!isDeployVisit(request, () => server.requestIP(request)?.address)) {
      this.gateway.requests.onAnswer(site.service, response?.status ?? UPGRADED);
    }
    return response && this.proxy.finish(request, response, site);
  }

  async #answerOwn(request: Request, server: Server, target: RequestTarget): Promise<Response | undefined> {
    const origin = this.gate.listedOrigin(request);
    if (origin !== undefined && request.method === "OPTIONS") {
      return this.proxy.finish(request, preflightResponse(request, origin));
    }
    const asked: { service?: string } = {};
    let response: Response | undefined;
    try {
      response = await this.#dispatch(request, server, target, asked);
    } catch (error) {
      if (error instanceof Outage) this.gateway.requests.onMiss(error.service);
      response = errorResponse(error);
    }
    if (asked.service !== undefined) this.gateway.requests.onAnswer(asked.service, response?.status ?? UPGRADED);
    response &&= this.proxy.finish(request, response, asked);
    return origin === undefined || response === undefined ? response : allowOrigin(response, origin);
  }

  /**
   * Answers a request that is for no site. For a method call it stores the service's name in `asked` before the access
   * check, so that refused calls are counted too.
   */
  #dispatch(
    request: Request,
    server: Server,
    { path, query }: RequestTarget,
    asked: { service?: string },
  ): Response | Promise<Response | undefined> {
    const { gate, gateway, calls } = this;
    // Answer probes before any access check, because the health checks of proxies have no token, and often no Host.
    if (path === "/healthz" || path === "/readyz") return probeResponse(path, gateway);
    const inHost = gate.serviceInHost(request);
    // If Host names a service, only that service's methods are reachable, so a proxy for one service exposes nothing
    // else. The path may repeat the service's name.
    const isRepeated = inHost === undefined || path.startsWith(`/${inHost}/`);
    const [, name, method] = CALL_PATH.exec(isRepeated ? path : `/${inHost}${path}`) ?? [];
    if (name !== undefined && method !== undefined && (inHost !== undefined || !this.#routed.has(path))) {
      const service = asked.service = name.toLowerCase();
      return calls.answer({
        request,
        server,
        grant: gate.admit(request, server),
        service,
        method: decodedSegment(method),
        query,
      });
    }
    const isPage = inHost === undefined && (path === "/" || path.startsWith("/_cell/page/"));
    const grant = isPage ? EMPTY_GRANT : gate.admit(request, server);
    if (inHost !== undefined) throw noSuchPath(path, "/METHOD");
    return finishRoute(request, server, gateway.routes.fetch(request, { grant, server }));
  }
}

function noSuchPath(path: string, form: string): Error {
  return refusal("NOT_FOUND", `there is nothing at ${quoted(path)}: calls go to ${form}`);
}

/**
 * Answers `/healthz` (the process is alive) and `/readyz` (calls can succeed here). Neither reveals a service or a
 * node.
 */
function probeResponse(path: "/healthz" | "/readyz", gateway: Gateway): Response {
  const problem = path === "/readyz" ? readinessProblem(gateway) : undefined;
  const headers = { "Cache-Control": "no-store" };
  if (problem === undefined) return new Response("ok\n", { headers });
  return causedBy(new Response(`${problem}\n`, { status: 503, headers }), problem);
}

function readinessProblem({ stopping, view, services }: Gateway): string | undefined {
  if (stopping.aborted) return "the gateway is stopping";
  return view.state.hasAgent || services.names.size > 0 ? undefined : "no agent and no service run on this node";
}
