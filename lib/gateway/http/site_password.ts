/** The gateway's part of `[cell.http] password`. The site's workers compare it: see `lib/service/http`. */
import { MINUTE, MS, pollWithin, setBounded, withoutHeaders } from "../../base/mod.ts";
import {
  PASSWORD_CHALLENGE,
  type RequestHead,
  withAddressChecked,
  withProof,
} from "../../service/proxy_protocol/mod.ts";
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
/** How long a visitor waits while no release can compare the password, as when the first one with a password starts. */
export const WAIT_MS_MAX = 1 * MINUTE;
/** The most visitors who wait at once. */
export const WAITING_MAX = 1000;
const RETRY_MS = 250 * MS;

/** A request for a site with a password. */
export interface ProtectedRequest extends SiteRequest {
  /** Whether the site has dropped its password since the request came. */
  isOpen(): boolean;
}

/** The result of a check. A response refuses the visitor. "unchecked" means that no release could compare the password. */
type Verdict = Response | "right" | "open" | "unchecked";

/**
 * Forwards a visitor only after a worker has confirmed the password. During a roll-out, a request may reach a release
 * that has no password, and that would serve anybody.
 */
export class SitePasswords {
  readonly #confirmedUntilMs = new Map<string, number>();
  #waiting = 0;

  constructor(private readonly proxy: Pick<HttpProxy, "answer" | "releasesOf">) {}

  /**
   * Asks a visitor for the password, or runs `forward` with a head that carries it to the worker. Each typed call is
   * checked first, because the gateway's own errors name methods and types.
   */
  async answer(
    asked: ProtectedRequest,
    isTyped: boolean,
    forward: (head: RequestHead) => Promise<Response | undefined>,
  ): Promise<Response | undefined> {
    const [, credentials] = BASIC.exec(asked.request.headers.get("authorization") ?? "") ?? [];
    if (credentials === undefined) return challenge();
    const head = { ...asked.head, headers: withoutHeaders(asked.head.headers, (name) => name === "authorization") };
    // With the address, a guess from elsewhere cannot get past the workers' limit on guesses.
    const visitor = Bun.CryptoHasher.hash("sha256", `${asked.service} ${head.address} ${credentials}`, "base64");
    let response: Response | undefined;
    if (isTyped || performance.now() >= (this.#confirmedUntilMs.get(visitor) ?? 0)) {
      const { errorPage: _, ...withoutPage } = asked.site;
      const verdict = await this.#verdictOn({ ...asked, head, ...isTyped && { site: withoutPage } }, credentials);
      if (verdict instanceof Response) response = verdict;
      else if (verdict === "right") {
        setBounded(this.#confirmedUntilMs, visitor, performance.now() + CONFIRMED_MS, VISITORS_MAX);
      }
    }
    response ??= await forward(withProof(head, `visit ${credentials}`));
    // A cache in front of the gateway would give a public response, such as a hashed asset, to everybody.
    if (response !== undefined) makePrivate(response.headers);
    return response;
  }

  /** Checks the credentials. During a roll-out, waits for a release that can do that, or for the site to open. */
  async #verdictOn(asked: ProtectedRequest, credentials: string): Promise<Exclude<Verdict, "unchecked">> {
    const { request, server, signal } = asked;
    // A sleeping site may take long to start.
    server.timeout(request, 0);
    let verdict = await this.#check(asked, credentials);
    if (verdict === "unchecked" && this.#waiting < WAITING_MAX) {
      this.#waiting++;
      const again = (): Promise<Verdict> => this.#checkAgain(asked, credentials);
      verdict = await pollWithin(WAIT_MS_MAX, again, (one) => one !== "unchecked", { intervalMs: RETRY_MS, signal })
        .finally(() => this.#waiting--);
    }
    server.timeout(request, IDLE_SECONDS);
    if (request.signal.aborted) return new Response(null, { status: CLIENT_CLOSED });
    if (verdict !== "unchecked") return verdict;
    return causedBy(statusResponse(503, RETRY_AFTER), "no running release has a password to compare");
  }

  /** Like `#check`, but sends nothing while all releases are known to lack a password. */
  async #checkAgain(asked: ProtectedRequest, credentials: string): Promise<Verdict> {
    if (asked.isOpen()) return "open";
    const releases = await this.proxy.releasesOf(asked.service);
    const mayCompare = releases.some(({ site, state }) => site?.hasPassword || state === "unknown");
    return mayCompare ? await this.#check(asked, credentials) : "unchecked";
  }

  /** Sends the credentials to a worker, if possible of a release with a password. */
  async #check(asked: SiteRequest, credentials: string): Promise<Verdict> {
    const { request, service, site, head: { address } } = asked;
    const keys = (await this.proxy.releasesOf(service)).filter(({ site }) => site?.hasPassword).map(({ key }) => key);
    // A release without a password passes the check to its program, so the visitor chooses no part of it.
    const head = { method: "GET", target: site.path, headers: ["host", "localhost"], address };
    const checked = (await this.proxy.answer({
      ...asked,
      request: withRequestId(new Request("http://localhost/"), requestIdOf(request)),
      head: withProof(site.visitors ? withAddressChecked(head) : head, `check ${credentials}`),
      affinity: { keys, isOutOfTurn: true },
    }))!;
    if (reasonFor(checked) !== undefined && !request.signal.aborted) return checked;
    // Any other answer may be a program's own, so the visitor gets neither its page nor its cookies.
    await checked.body?.cancel();
    if (checked.status === 429) return statusResponse(429, RETRY_AFTER);
    if (checked.headers.get("www-authenticate") !== PASSWORD_CHALLENGE) return "unchecked";
    return checked.status === 204 ? "right" : challenge();
  }
}

function challenge(): Response {
  return statusResponse(401, { "WWW-Authenticate": PASSWORD_CHALLENGE });
}
