/** The gateway's part of `[cell.http] password`. The site's workers compare it: see `lib/service/http`. */
import { MINUTE, setBounded } from "../../base/mod.ts";
import { PASSWORD_CHALLENGE, type RequestHead, withProof } from "../../service/proxy_protocol/mod.ts";
import { causedBy, reasonFor, requestIdOf, withRequestId } from "../http_mapping/mod.ts";
import {
  CLIENT_CLOSED,
  type HttpProxy,
  IDLE_SECONDS,
  makePrivate,
  RETRY_AFTER,
  type SiteRequest,
  statusResponse,
} from "../proxy/mod.ts";

const BASIC = /^basic +([a-z0-9+/]+=*)$/i;
/** How long a visitor needs no further check. A release with a password still compares it at each request. */
const CONFIRMED_MS = 10 * MINUTE;
const VISITORS_MAX = 10_000;

/**
 * Forwards a visitor only after a worker has confirmed the password. During a roll-out, a request may reach a release
 * that has no password, and that would serve anybody.
 */
export class SitePasswords {
  readonly #confirmedUntilMs = new Map<string, number>();

  constructor(private readonly proxy: Pick<HttpProxy, "answer">) {}

  /**
   * Asks a visitor for the password, or runs `forward` with a head that carries it to the worker. Each typed call is
   * checked first, because the gateway's own errors name methods and types.
   */
  async answer(
    asked: SiteRequest,
    isTyped: boolean,
    forward: (head: RequestHead) => Promise<Response | undefined>,
  ): Promise<Response | undefined> {
    const [, credentials] = BASIC.exec(asked.request.headers.get("authorization") ?? "") ?? [];
    if (credentials === undefined) return challenge();
    const headers = asked.head.headers.filter((_, index, all) => all[index - index % 2] !== "authorization");
    const head = { ...asked.head, headers };
    // With the address, a guess from elsewhere cannot get past the workers' limit on guesses.
    const visitor = Bun.CryptoHasher.hash("sha256", `${asked.service} ${head.address} ${credentials}`, "base64");
    let response: Response | undefined;
    if (isTyped || performance.now() >= (this.#confirmedUntilMs.get(visitor) ?? 0)) {
      response = await this.#refusalOf({ ...asked, head, ...isTyped && { errorPage: undefined } }, credentials);
      if (response === undefined) {
        setBounded(this.#confirmedUntilMs, visitor, performance.now() + CONFIRMED_MS, VISITORS_MAX);
      }
    }
    response ??= await forward(withProof(head, `visit ${credentials}`));
    // A cache in front of the gateway would give a public response, such as a hashed asset, to everybody.
    if (response !== undefined) makePrivate(response.headers);
    return response;
  }

  /** Has a worker check the credentials. Returns undefined if they are right. */
  async #refusalOf(asked: SiteRequest, credentials: string): Promise<Response | undefined> {
    const { request, server, sitePath, head: { address } } = asked;
    // A release without a password passes the check to its program, so the visitor chooses no part of it.
    const head = { method: "GET", target: sitePath, headers: ["host", "localhost"], address };
    // A sleeping site may take long to start.
    server.timeout(request, 0);
    const checked = (await this.proxy.answer({
      ...asked,
      request: withRequestId(new Request("http://localhost/"), requestIdOf(request)),
      head: withProof(head, `check ${credentials}`),
    }))!;
    server.timeout(request, IDLE_SECONDS);
    if (reasonFor(checked) !== undefined && !request.signal.aborted) return checked;
    // Any other answer may be a program's own, so the visitor gets neither its page nor its cookies.
    await checked.body?.cancel();
    if (request.signal.aborted) return new Response(null, { status: CLIENT_CLOSED });
    if (checked.status === 429) return statusResponse(429, RETRY_AFTER);
    if (checked.headers.get("www-authenticate") === PASSWORD_CHALLENGE) {
      return checked.status === 204 ? undefined : challenge();
    }
    return causedBy(statusResponse(503, RETRY_AFTER), "the release that answered has no password to compare");
  }
}

function challenge(): Response {
  return statusResponse(401, { "WWW-Authenticate": PASSWORD_CHALLENGE });
}
