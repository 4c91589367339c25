import { isIP } from "node:net";
import { unescape } from "node:querystring";
import { CellError, errorCode, parseRetryAfterMs, SECOND } from "../../base/mod.ts";
import type { Destination, Outcome } from "./core/mod.ts";
import { BODY_HEADERS, bodyOf } from "./message_body.ts";
import { refusalIn } from "./refusal_in_body.ts";

const REQUEST_MS_MAX = 10 * SECOND;
const URL_LENGTH_MAX = 2048;
/** Matches a URL whose password contains an unescaped `/`, `?` or `#`, at which a URL parser would end the host. */
const UNESCAPED_LOGIN = /^https?:\/\/[^/?#@]*:[^/?#]*[/?#].*@/i;

/** The URL in its normal form. Throws INVALID_ARGUMENT, without quoting it. */
export function checkedUrl(text: string): string {
  const url = /^https?:\/\/\S+$/i.test(text.trim()) ? URL.parse(text) : null;
  if (hasUnescapedPassword(text.trim(), url)) {
    throw new CellError(
      "INVALID_ARGUMENT",
      "the URL seems to have a password with a special character. In a password, write # as %23, / as %2F and ? as %3F. " +
        "In a path, write @ as %40",
    );
  }
  if (url !== null && url.href.length <= URL_LENGTH_MAX) return url.href;
  throw new CellError(
    "INVALID_ARGUMENT",
    `expected one URL that begins with https:// or http://, has no spaces, and at most ${URL_LENGTH_MAX} characters`,
  );
}

/**
 * Detects a password with an unescaped delimiter. "http://ann:12/34@host" would send the rest of it to port 12 of the
 * host "ann".
 */
function hasUnescapedPassword(text: string, url: URL | null): boolean {
  if (url?.hash.includes("@")) return true;
  if (!UNESCAPED_LOGIN.test(text)) return false;
  return url === null || !/[.:]|^localhost$/.test(url.hostname);
}

/** The part of a URL that may be shown. Some services put the secret into a subdomain. */
export function domainOf(url: string): string {
  const { hostname } = new URL(url);
  return isIP(hostname) ? hostname : hostname.split(".").slice(-2).join(".");
}

/**
 * Posts `lines` to a webhook, or calls a heartbeat URL. The outcome quotes neither the response nor the runtime's
 * error, because both may contain the secret URL.
 */
export async function callWebhook(
  { kind, url }: Pick<Destination, "kind" | "url">,
  lines: readonly string[],
): Promise<Outcome> {
  const target = new URL(url);
  const headers = new Headers(kind === "messages" ? BODY_HEADERS : {});
  const login = unescape(`${target.username}:${target.password}`);
  if (login !== ":") headers.set("Authorization", `Basic ${Buffer.from(login).toString("base64")}`);
  target.username = target.password = "";
  const signal = AbortSignal.timeout(REQUEST_MS_MAX);
  try {
    const post = kind === "messages" && { method: "POST", body: bodyOf(lines) };
    const response = await fetch(target, { ...post, headers, signal, redirect: "manual", keepalive: false });
    return await outcomeOf(response);
  } catch (error) {
    const why = signal.aborted ? `within ${REQUEST_MS_MAX / SECOND} s` : `(${errorCode(error) ?? "network error"})`;
    return { error: `no answer ${why}`, isAnswered: false };
  }
}

async function outcomeOf({ ok, status, headers, body }: Response): Promise<Outcome> {
  if (ok) {
    const refusal = body === null ? undefined : await refusalIn(body);
    return { error: refusal === undefined ? null : `HTTP ${status}, but ${refusal}`, isAnswered: true };
  }
  await body?.cancel();
  return {
    error: `HTTP ${status}${status < 400 ? ", a redirect: add the URL that it leads to" : ""}`,
    isAnswered: true,
    retryAfterMs: parseRetryAfterMs(headers.get("Retry-After"), Date.parse(headers.get("Date") ?? "") || Date.now()),
  };
}
