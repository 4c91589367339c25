/** The cookie that keeps a visitor with one instance of a site with `sticky = true`. */
import type { ReleaseAffinity } from "../../rpc/routing/mod.ts";
import { isCached, makePrivate } from "./canary_cookie.ts";

/** Returns the `ReleaseAffinity.instance` in a request's cookie; undefined if it is missing or malformed. */
export function readInstance(service: string, headers: Headers): string | undefined {
  const name = nameOf(service);
  const cookies = headers.get("cookie");
  return cookies?.includes(name) ? new RegExp(`(?:^|;) *${name}=(\\w{1,16})(?:;|$)`).exec(cookies)?.[1] : undefined;
}

/** Sets the cookie if a sticky instance has answered that the visitor did not ask for. A cached response gets none. */
export function rememberInstance(
  { service, request }: { readonly service: string; readonly request: Request },
  affinity: ReleaseAffinity | undefined,
  response: Pick<Response, "headers">,
): void {
  const picked = affinity?.stickyInstance;
  if (picked === undefined || picked === affinity?.instance || isCached(response.headers)) return;
  response.headers.append(
    "set-cookie",
    `${nameOf(service)}=${picked}; Path=/; HttpOnly; SameSite=${sameSiteOf(request)}`,
  );
  makePrivate(response.headers);
}

/** A browser drops a Lax cookie within a page of another site. It sends these headers only where `Secure` works. */
function sameSiteOf({ headers }: Request): string {
  const isEmbedded = headers.get("sec-fetch-site") === "cross-site" && headers.get("sec-fetch-dest") !== "document";
  return isEmbedded ? "None; Secure; Partitioned" : "Lax";
}

function nameOf(service: string): string {
  return `cell-instance-${service}`;
}
