import { DAY, KIB, orElse, parseRetryAfterMs, SECOND } from "../../base/mod.ts";
import { AcmeError } from "./acme_error.ts";
import { collectBytes } from "../../host/sys/mod.ts";

const REQUEST_MS_MAX = 20 * SECOND;
const BODY_BYTES_MAX = 64 * KIB;
/** The cap on `Retry-After`. The longest limit of Let's Encrypt lasts a week. */
const RETRY_AFTER_MS_MAX = 7 * DAY;
/** A later `Date` header is ignored, because the authority's clock dates the certificate records. */
const DATE_MS_MAX = Date.UTC(2500, 0);
const NONCES_MAX = 8;

/** A successful response. The fields of `json` are unchecked, and it is empty for any other content. */
export interface AcmeResponse<Json = unknown> {
  readonly text: string;
  readonly json: Partial<Json>;
  readonly location: string | undefined;
  readonly retryAfterMs: number | undefined;
}

/** Makes requests to an authority, and keeps the nonces and the time that its responses carry. */
export class AcmeTransport {
  /** Unused nonces, the newest last. */
  readonly nonces: string[] = [];
  /** The roots to trust in PEM; undefined for the usual ones. */
  roots: string | undefined;
  /** The authority's time minus `performance.now()`. */
  #offsetMs: number | undefined;

  constructor(readonly signal: AbortSignal) {}

  /** The authority's time; undefined before its first response. */
  get nowMs(): number | undefined {
    return this.#offsetMs === undefined ? undefined : Math.round(this.#offsetMs + performance.now());
  }

  /**
   * Sends a request. `url` is validated, since it may come from a response. Throws AcmeError for a refusal, and the
   * errors of `fetch`.
   */
  async request<Json>(method: "GET" | "HEAD" | "POST", url: unknown, body?: string): Promise<AcmeResponse<Json>> {
    if (typeof url !== "string" || !url.startsWith("https://")) throw new Error("its answer lacks an https URL");
    const response = await fetch(url, {
      method,
      body: body ?? null,
      headers: { "User-Agent": "cell", ...body && { "Content-Type": "application/jose+json" } },
      redirect: "error",
      signal: AbortSignal.any([this.signal, AbortSignal.timeout(REQUEST_MS_MAX)]),
      ...this.roots && { tls: { ca: this.roots } },
    });
    const { headers, ok, status } = response;
    this.#note(headers);
    const tooLong = () => new Error(`its answer has more than ${BODY_BYTES_MAX} bytes`);
    const text = (await collectBytes(response.body, BODY_BYTES_MAX, tooLong)).toString();
    const json = Object(orElse(() => JSON.parse(text), {})) as Partial<Json>;
    const askedMs = parseRetryAfterMs(headers.get("retry-after"), this.nowMs ?? Date.now());
    const retryAfterMs = askedMs && Math.min(askedMs, RETRY_AFTER_MS_MAX);
    if (!ok) throw new AcmeError(json, status, retryAfterMs);
    const location = headers.get("location");
    return { text, json, location: location === null ? undefined : URL.parse(location, url)?.href, retryAfterMs };
  }

  #note(headers: Headers): void {
    const dateMs = Date.parse(headers.get("date") ?? "");
    // Adjust the clock offset only for a difference above 2 s. The `Date` header has whole seconds, so following it
    // exactly would make the time step back and forth.
    const hasMoved = Math.abs(dateMs - (this.nowMs ?? Infinity)) > 2 * SECOND;
    if (hasMoved && dateMs >= 0 && dateMs <= DATE_MS_MAX) this.#offsetMs = dateMs - performance.now();
    const nonce = headers.get("replay-nonce");
    if (nonce !== null && this.nonces.push(nonce) > NONCES_MAX) this.nonces.shift();
  }
}
