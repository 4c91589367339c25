import type { Gateway } from "../context/mod.ts";
import { requestTarget, type SiteServing } from "../http/mod.ts";
import { errorResponse } from "../http_mapping/mod.ts";
import type { PortHandlers } from "../port/mod.ts";
import { hostName, IDLE_SECONDS, statusResponse } from "../proxy/mod.ts";
import { type ClientSocket, SOCKET_HANDLER } from "../websocket/mod.ts";
import type { CertificateFeed } from "./certificate_feed.ts";

const CHALLENGE_PATH = "/.well-known/acme-challenge/";

/** Answers the requests at the public listeners. */
export class PublicRequests {
  readonly http: PortHandlers = this.#handlers(false);
  readonly https: PortHandlers = this.#handlers(true);
  readonly #handler: ReturnType<SiteServing["handlerFor"]>;

  constructor(
    private readonly gateway: Gateway,
    private readonly serving: SiteServing,
    private readonly feed: Pick<CertificateFeed, "isPlain" | "challengeAnswer">,
  ) {
    this.#handler = serving.handlerFor(gateway.gateAt(gateway.settings.publicHttps));
  }

  #handlers(isSecure: boolean): PortHandlers {
    return {
      fetch: (request, server) => this.#answer(request, server, isSecure),
      error: errorResponse,
      websocket: SOCKET_HANDLER,
      idleTimeout: IDLE_SECONDS,
    };
  }

  async #answer(request: Request, server: Bun.Server<ClientSocket>, isSecure: boolean): Promise<Response | undefined> {
    const target = requestTarget(request.url);
    const header = request.headers.get("host");
    if (target.path.startsWith(CHALLENGE_PATH)) {
      const answer = await this.feed.challengeAnswer(target.path.slice(CHALLENGE_PATH.length));
      if (answer !== undefined) return new Response(answer);
    }
    const { sites } = this.serving;
    if (sites.find(header, target.path)?.isPublished !== true) await sites.refresh();
    const match = sites.find(header, target.path);
    if (match?.isPublished !== true) return statusResponse(404);
    const host = hostName(header);
    if (!isSecure && !this.feed.isPlain(host)) {
      // A client that has named no port came through port 80, so a router forwards port 443, too.
      const port = /:(?!80$)\d+$/.test(header!)
        ? `:${this.gateway.listeners.addressOf("public_https")?.port ?? 443}`
        : "";
      return statusResponse(308, { Location: `https://${host}${port}${target.text}` });
    }
    if (match.site === undefined) return statusResponse(404);
    return await this.#handler.answer(request, server, match.site, true, target);
  }
}
