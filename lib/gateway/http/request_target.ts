/** The part of a request's URL after the host. */
export interface RequestTarget {
  readonly path: string;
  /** Without the question mark. */
  readonly query: string;
  /** Both, as they are forwarded. */
  readonly text: string;
}

/** The runtime has resolved dot segments. Without a usable Host, its URL is the path alone. */
export function requestTarget(url: string): RequestTarget {
  const start = url.startsWith("/") ? 0 : url.indexOf("/", "https://".length);
  const fragment = url.indexOf("#", start);
  const text = url.slice(start, fragment === -1 ? undefined : fragment);
  const mark = text.indexOf("?");
  return mark === -1
    ? { path: text, query: "", text }
    : { path: text.slice(0, mark), query: text.slice(mark + 1), text };
}

/** A segment of a path without its percent signs; as it is if they are wrong. */
export function decodedSegment(segment: string): string {
  try {
    return segment.includes("%") ? decodeURIComponent(segment) : segment;
  } catch {
    return segment;
  }
}
