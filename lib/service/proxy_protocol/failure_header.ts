import type { ResponseHead } from "./types.ts";

/**
 * The header in which a worker tells the gateway why it has answered in place of the site. It is hop-by-hop, so
 * no gateway of any version passes it to a visitor.
 */
const FAILURE_HEADER = "proxy-connection";

/** Marks a response as the worker's own error page. */
export function withFailure({ status, headers }: ResponseHead, reason: string): ResponseHead {
  return { status, headers: [...headers, FAILURE_HEADER, Buffer.from(reason).toString("latin1")] };
}

/** The reason that `withFailure` has added. */
export function failureIn({ headers }: ResponseHead): string | undefined {
  return headers.at(-2) === FAILURE_HEADER ? Buffer.from(headers.at(-1)!, "latin1").toString() : undefined;
}
