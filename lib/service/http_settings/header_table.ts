import { HEADER_NAME, HOP_BY_HOP, KIB } from "../../base/mod.ts";
import { EntryError, isTable, showValue, type ValueType } from "../../host/toml/mod.ts";

/** The maximum size of all names and values. Every node stores them, and proxies in front refuse longer heads. */
const HEADERS_BYTES_MAX = 4 * KIB;
/** Matches the headers, besides the hop-by-hop ones, that say where a body ends and how to read it. */
const FRAMING = /^(?:content-(?:length|encoding|range)|trailer|sec-websocket-.*)$/;

/** Returns the value type of `[cell.http] headers`. The names are in lower case. */
export function headerTable(isHttpKey: (name: string) => boolean): ValueType<{ readonly [name: string]: string }> {
  return {
    expected: `a table such as { "X-Frame-Options" = "DENY" }, of at most ${HEADERS_BYTES_MAX} bytes`,
    read(table) {
      if (!isTable(table)) return undefined;
      const headers = new Map<string, string>();
      for (const [written, value] of Object.entries(table)) {
        const name = headerName(written);
        // A `password` at the end of the file would otherwise leave the site open.
        if (isHttpKey(name)) {
          throw new EntryError(written, "this is a key of [cell.http]. Move the line above this table");
        }
        if (headers.has(name)) throw new EntryError(written, "the table has this header twice");
        headers.set(name, headerValue(written, value));
      }
      return [...headers].flat().join("").length <= HEADERS_BYTES_MAX ? Object.fromEntries(headers) : undefined;
    },
  };
}

function headerName(written: string): string {
  // Change only ASCII letters, because `toLowerCase` turns the Kelvin sign into a "k".
  const name = written.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  if (!HEADER_NAME.test(name)) {
    throw new EntryError(written, "expected the name of a header, such as X-Frame-Options, without a colon or spaces");
  }
  if (HOP_BY_HOP.has(name) || FRAMING.test(name)) {
    throw new EntryError(written, "this header frames the message, so only the program and the gateway may set it");
  }
  if (name === "set-cookie" || name === "www-authenticate") {
    throw new EntryError(
      written,
      "replacing this header would break logins, so only the program and the gateway may set it",
    );
  }
  return name;
}

function headerValue(name: string, value: unknown): string {
  const text = typeof value === "number" || value === true ? String(value) : value;
  if (typeof text === "string" && /^[\t -~]*$/.test(text)) return text.trim();
  throw new EntryError(name, `expected one line of ASCII text, or "" to remove the header, found ${showValue(value)}`);
}
