/** HTTP headers as calls carry them: a list of alternating lower-case names and values. */

/** The hop-by-hop headers, which apply to one connection only (RFC 9110, 7.6.1). */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "te",
  "transfer-encoding",
  "upgrade",
]);

/** A header's name in lower case. */
export const HEADER_NAME = /^[a-z0-9!#$%&'*+.^_`|~-]+$/;

/** A header's value: bytes, without line breaks and other control characters. */
export const HEADER_VALUE = /^[\t -~\x80-\xff]*$/;

/** The first value of a header. */
export function headerOf(headers: readonly string[], name: string): string | undefined {
  for (let i = 0; i < headers.length; i += 2) if (headers[i] === name) return headers[i + 1];
  return undefined;
}

/** The headers without those whose names `isDropped` accepts. */
export function withoutHeaders(headers: readonly string[], isDropped: (name: string) => boolean): string[] {
  return headers.filter((_, i) => !isDropped(headers[i & ~1]!));
}
