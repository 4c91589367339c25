import { setTimeout as sleep } from "node:timers/promises";
import { backoffMs, CellError, errorCode, MS, parseRetryAfterMs, SECOND, toCellError } from "../../base/mod.ts";
import { assertOnInternet } from "./closed_hosts.ts";

const REDIRECTS = [301, 302, 303, 307, 308];
const REDIRECTS_MAX = 10;
const TRANSIENT = [408, 429, 500, 502, 503, 504];
const ATTEMPTS_MAX = 6;
const FIRST_PAUSE_MS = 500 * MS;
/** No attempt starts later than this after the first. Docker Hub's limit of pulls lasts for hours. */
const RETRY_MS_MAX = 65 * SECOND;
const HEADERS_TIMEOUT_MS = 30 * SECOND;

/** A request to a registry, or to its server of tokens. */
export interface RegistryRequest {
  readonly method: "GET" | "HEAD";
  readonly headers?: Readonly<Record<string, string>>;
  /** The header `Authorization` for each origin that gets one. */
  readonly authorizations?: ReadonlyMap<string, string | undefined>;
  /** See `assertOnInternet`. @default every address may be asked */
  readonly closed?: readonly string[] | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Whether a URL names this machine's loopback interface. */
export function isOnLoopback({ hostname }: URL): boolean {
  return /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(hostname);
}

/** The URL to which the server at `from` refers. Throws FAILED_PRECONDITION if following it would be unsafe. */
export function referredUrl(location: string, from: URL): URL {
  const url = URL.parse(location, from.href);
  if (url === null) throw new CellError("FAILED_PRECONDITION", `${from.host} refers to a malformed URL`);
  if (isOnLoopback(url) ? isOnLoopback(from) && /^https?:$/.test(url.protocol) : url.protocol === "https:") return url;
  const rule = isOnLoopback(url)
    ? "Only a registry on loopback may refer to it"
    : "Beyond loopback, Cell uses only HTTPS";
  throw new CellError("FAILED_PRECONDITION", `${from.host} refers to ${url.protocol}//${url.host}. ${rule}.`);
}

/** Sends a request, follows redirects and retries. Returns the last response, of any status. Throws UNAVAILABLE without one. */
export async function send(first: URL, request: RegistryRequest): Promise<Response> {
  for (let url = first, redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    if (request.closed !== undefined) await assertOnInternet(url, request.closed);
    const response = await sendWithRetries(url, request);
    const location = response.headers.get("location");
    if (!REDIRECTS.includes(response.status) || location === null) return response;
    await response.body?.cancel();
    url = referredUrl(location, url);
  }
  throw new CellError("UNAVAILABLE", `${first.host} redirects more than ${REDIRECTS_MAX} times`);
}

async function sendWithRetries(url: URL, request: RegistryRequest): Promise<Response> {
  const endMs = performance.now() + RETRY_MS_MAX;
  for (let attempt = 1;; attempt++) {
    const outcome = await sendOnce(url, request);
    const response = outcome instanceof CellError ? undefined : outcome;
    const isTransient = outcome instanceof CellError ? outcome.retryable : TRANSIENT.includes(outcome.status);
    const pauseMs = parseRetryAfterMs(response?.headers.get("retry-after"), Date.now()) ??
      backoffMs(attempt, FIRST_PAUSE_MS, RETRY_MS_MAX);
    if (!isTransient || attempt === ATTEMPTS_MAX || performance.now() + pauseMs > endMs) {
      if (response === undefined) throw outcome;
      return response;
    }
    await response?.body?.cancel();
    await sleep(pauseMs, undefined, { signal: request.signal });
  }
}

async function sendOnce(
  url: URL,
  { method, headers, authorizations, signal }: RegistryRequest,
): Promise<Response | CellError> {
  const authorization = authorizations?.get(url.origin);
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), HEADERS_TIMEOUT_MS);
  try {
    return await fetch(url, {
      method,
      headers: {
        "user-agent": "cell",
        "accept-encoding": "identity",
        ...headers,
        ...authorization && { authorization },
      },
      // A proxy would carry the login off this machine in plain HTTP.
      ...isOnLoopback(url) && { proxy: false },
      redirect: "manual",
      signal: AbortSignal.any([late.signal, signal ?? late.signal]),
    });
  } catch (error) {
    signal?.throwIfAborted();
    // The runtime's message may contain the URL, whose query is a blob store's credential.
    const why = late.signal.aborted ? "no answer" : errorCode(error) ?? toCellError(error).message;
    const retryable = late.signal.aborted || errorCode(error) === "ECONNRESET";
    return new CellError("UNAVAILABLE", `${url.origin} cannot be reached (${why})`, { retryable });
  } finally {
    clearTimeout(timer);
  }
}
