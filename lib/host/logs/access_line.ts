/** The maximum length of a field that the client supplies. */
const FIELD_LENGTH_MAX = 512;
const NOT_IN_WORD = /[^!#-~]/g;
const NOT_IN_QUOTES = /[^ !#-~]/g;
const LINE = /^(\S+) (\S+) (\S+) (\S+) (\d+) (\d+)ms "([^"]*)" "([^"]*)"$/;

/** One request in an access log. */
export interface AccessEntry {
  readonly address: string;
  readonly method: string;
  readonly host: string;
  /** The URL's path without the query, which may contain a secret. */
  readonly path: string;
  readonly status: number;
  /** The time until the response headers. */
  readonly durationMs: number;
  readonly referrer: string;
  readonly userAgent: string;
}

/**
 * Formats an access log line in printable ASCII: `203.0.113.9 GET shop.example.com /cart 200 3ms "REFERRER" "USER
 * AGENT"`. The referrer's query is removed.
 */
export function formatAccess(entry: AccessEntry): string {
  const request = `${word(entry.address)} ${entry.method} ${word(entry.host)} ${word(entry.path)}`;
  const referrer = escaped(entry.referrer.replace(/[?#].*/s, ""), NOT_IN_QUOTES);
  const userAgent = escaped(entry.userAgent, NOT_IN_QUOTES);
  return `${request} ${entry.status} ${Math.round(entry.durationMs)}ms "${referrer}" "${userAgent}"`;
}

/** The entry of a line; undefined for another line, such as the note about a full disk. */
export function parseAccess(text: string): AccessEntry | undefined {
  const found = LINE.exec(text);
  if (found === null) return undefined;
  const [, address = "", method = "", host = "", path = "", status, ms, referrer = "", userAgent = ""] = found;
  return { address, method, host, path, status: Number(status), durationMs: Number(ms), referrer, userAgent };
}

function word(text: string): string {
  return escaped(text, NOT_IN_WORD) || "-";
}

function escaped(text: string, forbidden: RegExp): string {
  return text.slice(0, FIELD_LENGTH_MAX).replace(forbidden, percentEncoded);
}

/** Percent-encodes one character of an HTTP header, where each character is a single byte. */
function percentEncoded(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`;
}
