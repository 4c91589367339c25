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

/** Lets a listed origin read an answer, errors included. */
export function allowOrigin(response: Response, origin: string): Response {
  response.headers.set("Access-Control-Allow-Origin", origin);
  response.headers.set("Access-Control-Expose-Headers", `Retry-After, ${REQUEST_ID_HEADER}`);
  response.headers.append("Vary", "Origin");
  return response;
}
