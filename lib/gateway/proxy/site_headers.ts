import type { HttpSettings } from "../../service/http_settings/mod.ts";
import { makePrivate } from "./canary_cookie.ts";

/** Matches the headers that tell a cache for how long it may keep a response. */
const CACHING = /cache-control$|^(?:surrogate-control|expires)$/;

/** Applies `[cell.http] headers` to a response. They make no error and no personal page cacheable. */
export function withSiteHeaders<Answer extends Pick<Response, "status" | "headers">>(
  response: Answer,
  settings: HttpSettings | undefined,
): Answer {
  if (settings?.headers === undefined) return response;
  const { status, headers } = response;
  const ownCaching = headers.get("cache-control") ?? "";
  for (const [name, value] of Object.entries(settings.headers)) {
    if (value === "") headers.delete(name);
    // Without the `Vary` of its compression, a cache would give Brotli to a client that cannot read it.
    else if (name === "vary") headers.append(name, value);
    else headers.set(name, value);
  }
  if (!Object.keys(settings.headers).some((name) => CACHING.test(name))) return response;
  const isUnstored = status >= 400 || /\bno-store\b/i.test(ownCaching);
  if (isUnstored) headers.set("cache-control", "no-store");
  if (isUnstored || /\bprivate\b/i.test(ownCaching) || headers.has("set-cookie")) makePrivate(headers);
  return response;
}
