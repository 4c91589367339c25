/** The cookie that keeps a visitor with one instance of a site with `sticky = true`. */
import type { ReleaseAffinity } from "../../rpc/routing/mod.ts";
import { isCached, makePrivate } from "./canary_cookie.ts";

/** Returns the `ReleaseAffinity.instance` in a request's cookie; undefined if it is missing or malformed. */
export function readInstance(service: string, headers: Headers): string | undefined {
  const [name, cookies] = [nameOf(service), headers.get("cookie")];
  return cookies?.includes(name) ? new RegExp(`(?:^|;) *${name}=(\\w{1,16})(?:;|$)`).exec(cookies)?.[1] : undefined;
}

/** Sets the cookie if a sticky instance has answered that the visitor did not ask for. A cached response gets none. */
export function rememberInstance(
  service: string,
  affinity: ReleaseAffinity | undefined,
  response: Pick<Response, "headers">,
): void {
  const picked = affinity?.stickyInstance;
  if (picked === undefined || picked === affinity?.instance || isCached(response.headers)) return;
  response.headers.append("set-cookie", `${nameOf(service)}=${picked}; Path=/; HttpOnly; SameSite=Lax`);
  makePrivate(response.headers);
}

function nameOf(service: string): string {
  return `cell-instance-${service}`;
}
