import { isPrivateAddress, LineQuota, MIB, MINUTE, SECOND, toCellError } from "../../base/mod.ts";
import { AccessLogs } from "../../host/logs/mod.ts";
import { networkOf } from "../../net/tls/mod.ts";
import { isPrivateName } from "../../service/http_settings/mod.ts";
import { isDeployVisit, type RequestHead } from "../../service/proxy_protocol/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { type RequestTarget, requestTarget, type SiteServing } from "../http/mod.ts";
import { causedBy, requestIdOf } from "../http_mapping/mod.ts";
import type { PortHandlers } from "../port/mod.ts";
import {
  CALLS_MAX,
  cameByHttps,
  ClientWaits,
  FIRST_HEADERS_SECONDS,
  heldBytesOf,
  hostName,
  IDLE_SECONDS,
  redirectResponse,
  RETRY_AFTER,
  type SiteMatch,
  statusResponse,
} from "../proxy/mod.ts";
import { type ClientSocket, SOCKET_HANDLER } from "../websocket/mod.ts";
import type { CertificateFeed } from "./certificate_feed.ts";
import { ClientRates } from "./client_rates.ts";

const CHALLENGE_PATH = "/.well-known/acme-challenge/";
const UPGRADED = 101;
/**
 * Beyond this many pending responses, new ones count against a memory limit. The runtime buffers a response while its
 * client does not read.
 */
const UNWATCHED_RESPONSES_MAX = 512;
/**
 * A large response counts against the memory limit for slow clients if its size times the number of pending responses
 * exceeds this.
 */
const UNWATCHED_BYTES_MAX = 16 * MIB;

type Server = Bun.Server<ClientSocket>;

/** A request at a public listener. */
interface Visit {
  readonly request: Request;
  readonly server: Server;
  readonly isSecure: boolean;
  readonly target: RequestTarget;
  readonly head: RequestHead;
  /** The Host header. */
  readonly authority: string;
  /** The matching site; undefined unless a service has published the host. */
  match: SiteMatch | undefined;
}

/**
 * Answers the requests that arrive at the public HTTP and HTTPS listeners. These requests cannot reach the gateway's
 * own routes, and their gateway tokens are not read.
 */
export class PublicRequests {
  readonly http: PortHandlers = this.#handlers(false);
  readonly https: PortHandlers = this.#handlers(true);
  readonly #handler: ReturnType<SiteServing["handlerFor"]>;
  readonly #rates: ClientRates;
  readonly #logs: AccessLogs;
  readonly #logQuota = new LineQuota(1, MINUTE);
  readonly #unread = new ClientWaits();
  /** The requests of each server that have no response yet. */
  readonly #unanswered = new WeakMap<Server, number>();

  constructor(
    private readonly gateway: Gateway,
    private readonly serving: SiteServing,
    private readonly feed: Pick<CertificateFeed, "isPlain" | "challengeAnswer">,
  ) {
    this.#handler = serving.handlerFor(gateway.gateAt(gateway.settings.publicHttps));
    this.#rates = new ClientRates(gateway.settings.publicRate);
    this.#logs = new AccessLogs((service) => serving.sites.ofService(service) !== undefined, gateway.stopping);
  }

  #handlers(isSecure: boolean): PortHandlers {
    return {
      fetch: (request, server) => this.#answer(request, server, isSecure),
      error: (error) => this.#failure(error),
      websocket: SOCKET_HANDLER,
      idleTimeout: isSecure ? IDLE_SECONDS : FIRST_HEADERS_SECONDS,
      ...isSecure && { firstHeadersMs: FIRST_HEADERS_SECONDS * SECOND },
    };
  }

  async #answer(request: Request, server: Server, isSecure: boolean): Promise<Response | undefined> {
    server.timeout(request, IDLE_SECONDS);
    const beganAtMs = performance.now();
    const target = requestTarget(request.url);
    const head = this.serving.proxy.headOf(request, server, target.text);
    const authority = request.headers.get("host") ?? "";
    const visit = { request, server, isSecure, target, head, authority, match: this.#published(authority, target) };
    this.#countUnanswered(server, 1);
    let response: Response | undefined;
    try {
      response = await this.#route(visit, beganAtMs);
    } catch (error) {
      response = causedBy(statusResponse(500), error);
    }
    response &&= this.serving.proxy.finish(request, response, this.#isOutsider(visit) ? undefined : visit.match?.site);
    this.#record(visit, response?.status ?? UPGRADED, performance.now() - beganAtMs);
    const sending = server.pendingRequests - this.#countUnanswered(server, -1);
    if (response === undefined || head.method === "HEAD") return response;
    const isCrowded = sending > UNWATCHED_RESPONSES_MAX || sending * heldBytesOf(response) > UNWATCHED_BYTES_MAX;
    return isCrowded ? this.#unread.watched(response, request.signal, networkOf(head.address)) : response;
  }

  async #route(visit: Visit, nowMs: number): Promise<Response | undefined> {
    const { request, server, target, head, authority } = visit;
    if (target.path.startsWith(CHALLENGE_PATH)) {
      const answer = await this.feed.challengeAnswer(target.path.slice(CHALLENGE_PATH.length));
      if (answer !== undefined) return new Response(answer);
    }
    if (server.pendingRequests > CALLS_MAX) {
      const reason = `more than ${CALLS_MAX} requests are open at this listener`;
      return causedBy(new Response(null, { status: 503, headers: RETRY_AFTER }), reason);
    }
    if (!this.#rates.admits(head.address, nowMs)) return statusResponse(429, { "Retry-After": "1" });
    if (visit.match?.site === undefined) {
      await this.serving.sites.refresh();
      if (!this.serving.sites.isKnown) {
        return causedBy(statusResponse(503, RETRY_AFTER), "this node's agent has not named the sites yet");
      }
      visit.match = this.#published(authority, target);
    }
    if (visit.match === undefined || this.#isOutsider(visit)) return statusResponse(404);
    const { redirectTo } = visit.match;
    const host = redirectTo ?? hostName(authority);
    if (!visit.isSecure && !cameByHttps(head) && !this.feed.isPlain(host)) return this.#redirectToHttps(visit, host);
    if (redirectTo !== undefined) return redirectResponse(head, authority, redirectTo);
    if (visit.match.site === undefined) return statusResponse(404);
    return await this.#handler.answerPublic(request, server, visit.match.site, target, head);
  }

  /**
   * Whether `allow_from` keeps the visitor out, or else a name such as `nas.local`, which anybody on the internet can
   * send as Host. Such a visitor gets the same answer as for an unknown host.
   */
  #isOutsider({ match, head, authority }: Visit): boolean {
    if (match?.site?.visitors !== undefined) return !this.serving.proxy.admits(match.site, head);
    return match !== undefined && isPrivateName(hostName(authority)) && !isPrivateAddress(head.address);
  }

  #published(authority: string, { path }: RequestTarget): SiteMatch | undefined {
    const match = this.serving.sites.find(authority, path);
    return match?.isPublished ? match : undefined;
  }

  #redirectToHttps({ authority, target }: Visit, host: string): Response {
    // Name the HTTPS port only if the client named a port other than 80. Otherwise assume that port 443 is forwarded
    // here, as port 80 is.
    const port = /:(?!80$)\d+$/.test(authority) ? this.gateway.listeners.addressOf("public_https")?.port : undefined;
    const path = target.text.startsWith("/") ? target.text : "/";
    return statusResponse(308, { Location: `https://${host}${port ? `:${port}` : ""}${path}` });
  }

  /** Answers an error that the runtime reports without its request. */
  #failure(error: unknown): Response {
    if (this.#logQuota.take(performance.now()) !== undefined) {
      this.gateway.log(`warn: a request at a public listener failed: ${toCellError(error).message}`);
    }
    return statusResponse(500);
  }

  #countUnanswered(server: Server, change: number): number {
    const count = (this.#unanswered.get(server) ?? 0) + change;
    this.#unanswered.set(server, count);
    return count;
  }

  /** Counts and logs a request. One that belongs to no service goes to the gateway's own access log. */
  #record({ request, match, head, authority, target }: Visit, status: number, durationMs: number): void {
    const service = match?.site?.service;
    if (!isDeployVisit(request, () => head.address)) this.gateway.requests.onAnswer(service ?? "", status);
    this.#logs.add(service ?? this.gateway.name, {
      address: head.address,
      method: head.method,
      host: authority,
      path: target.path,
      status,
      durationMs,
      referrer: request.headers.get("referer") ?? "",
      userAgent: request.headers.get("user-agent") ?? "",
    }, requestIdOf(request));
  }
}
