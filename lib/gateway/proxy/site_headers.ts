import type { HttpSettings } from "../../service/http_settings/mod.ts";
import { makePrivate } from "./canary_cookie.ts";

/** Applies `[cell.http] headers` to a response. No cache may keep a private response or an outage because of them. */
export function withSiteHeaders<Answer extends Pick<Response, "status" | "headers">>(
  response: Answer,
  settings: HttpSettings | undefined,
): Answer {
  if (settings?.headers === undefined) return response;
  const { status, headers } = response;
  const caching = headers.get("cache-control") ?? "";
  for (const [name, value] of Object.entries(settings.headers)) {
    if (value === "") headers.delete(name);
    else headers.set(name, value);
  }
  const isUncachedError = status >= 400 && /\bno-store\b/i.test(caching);
  if (isUncachedError) headers.set("cache-control", caching);
  if (isUncachedError || /\bprivate\b/i.test(caching)) makePrivate(headers);
  return response;
}
