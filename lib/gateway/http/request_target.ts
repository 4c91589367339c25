import { orElse } from "../../base/mod.ts";

const MAY_NEED_RESOLVING = /^\/(?:\.|%2e|[^?]*(?:\\|\t|\/\.|\/%2e))/i;

/** The part of a request's URL after the host. */
export interface RequestTarget {
  readonly path: string;
  /** The query, without the question mark. */
  readonly query: string;
  /** The path and the query, as they are forwarded. */
  readonly text: string;
}

/**
 * Extracts the path and query from a request's URL, and resolves `.` and `..` segments. `url` has no scheme or host if
 * the request had no usable Host header.
 */
export function requestTarget(url: string): RequestTarget {
  const start = url.startsWith("/") ? 0 : url.indexOf("/", "https://".length);
  const fragment = url.indexOf("#", start);
  const given = url.slice(start, fragment === -1 ? undefined : fragment);
  // The runtime resolves dot segments only if it can parse the Host.
  const text = MAY_NEED_RESOLVING.test(given) ? new URL(`http://h${given}`).href.slice("http://h".length) : given;
  const mark = text.indexOf("?");
  return mark === -1
    ? { path: text, query: "", text }
    : { path: text.slice(0, mark), query: text.slice(mark + 1), text };
}

/** Percent-decodes a path segment. Returns a malformed one unchanged. */
export function decodedSegment(segment: string): string {
  return segment.includes("%") ? orElse(() => decodeURIComponent(segment), segment) : segment;
}
