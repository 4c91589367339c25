import type { RequestHead } from "./types.ts";

/**
 * The header that carries a `PasswordProof` to a worker. Gateways and workers of all versions drop it as hop-by-hop, so no
 * visitor can send it, and no program gets it.
 */
export const PASSWORD_HEADER = "proxy-connection";

/**
 * "visit" has the visitor's Basic credentials in Base64. "check" has them too, and asks only for a 204 if they are right.
 * "trusted" is for a caller that no guard applies to: another service, or the holder of a gateway token.
 */
export type PasswordProof = `${"visit" | "check"} ${string}` | "trusted";

/** The value of `WWW-Authenticate` at a site with a password. */
export const PASSWORD_CHALLENGE = 'Basic realm="Restricted", charset="UTF-8"';

/** Adds a proof to a head that has none. */
export function withProof(head: RequestHead, proof: PasswordProof): RequestHead {
  return { ...head, headers: [...head.headers, PASSWORD_HEADER, proof] };
}

/** The header by which a gateway says that it has checked `allow_from`. It is hop-by-hop, like `PASSWORD_HEADER`. */
export const ADDRESS_CHECKED_HEADER = "keep-alive";

/** Marks the head of a visitor whom `allow_from` lets in. */
export function withAddressChecked(head: RequestHead): RequestHead {
  return { ...head, headers: [...head.headers, ADDRESS_CHECKED_HEADER, "checked"] };
}
