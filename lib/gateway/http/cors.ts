import type { HttpSettings } from "../../service/http_settings/mod.ts";
import { REQUEST_ID_HEADER } from "../http_mapping/mod.ts";

/** How long browsers may cache the answer to a preflight. */
const MAX_AGE_SECONDS = 600;

/** The answer to a preflight of a listed origin. Browsers send it without the token. */
export function preflightResponse({ headers }: Request, origin: string): Response {
  return allowOrigin(
    new Response(null, {
      status: 204,
      headers: {
        "Access-Control-Allow-Methods": "GET, POST",
        "Access-Control-Allow-Headers": headers.get("access-control-request-headers") ?? "",
        "Access-Control-Allow-Private-Network": "true",
        "Access-Control-Max-Age": String(MAX_AGE_SECONDS),
      },
    }),
    origin,
  );
}

/**
 * The answer to a preflight at a site with a password, which browsers never send with one; undefined for other requests.
 * The program is not asked, since it may run a handler for any method. `[cell.http.headers]` replaces these headers.
 *
 * It lets a page send only a password that the page itself knows: without `Access-Control-Allow-Credentials`, a browser
 * adds no stored password and no cookie. The program's own answer then decides whether the page may read it.
 */
export function lockedPreflightResponse(
  { method, headers }: Request,
  settings: HttpSettings | undefined,
): Response | undefined {
  const origin = headers.get("origin");
  const askedMethod = headers.get("access-control-request-method");
  if (method !== "OPTIONS" || origin === null || askedMethod === null) return undefined;
  // With this header and an echo of the origin, any page could act with the visitor's stored password.
  const allowsCredentials = Boolean(settings?.headers?.["access-control-allow-credentials"]);
  return new Response(null, {
    status: 204,
    headers: {
      ...!allowsCredentials && { "Access-Control-Allow-Origin": origin },
      "Access-Control-Allow-Methods": askedMethod,
      "Access-Control-Allow-Headers": headers.get("access-control-request-headers") ?? "",
      Vary: "Origin, Access-Control-Request-Method, Access-Control-Request-Headers",
    },
  });
}

/** Lets a listed origin read an answer, errors included. */
export function allowOrigin(response: Response, origin: string): Response {
  response.headers.set("Access-Control-Allow-Origin", origin);
  response.headers.set("Access-Control-Expose-Headers", `Retry-After, ${REQUEST_ID_HEADER}`);
  response.headers.append("Vary", "Origin");
  return response;
}
