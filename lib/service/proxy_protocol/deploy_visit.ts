import { isLoopback } from "../../base/mod.ts";

/** The user agent of the GET with which a deploy tries a site's address. */
export const DEPLOY_USER_AGENT = "cell-deploy";

/** Whether a request is that GET. `peerOf` returns the address of its socket. A visitor cannot pose as it, even through a proxy. */
export function isDeployVisit({ headers }: Request, peerOf: () => string | undefined): boolean {
  return headers.get("user-agent") === DEPLOY_USER_AGENT && !headers.has("x-forwarded-for") &&
    isLoopback(peerOf() ?? "");
}
