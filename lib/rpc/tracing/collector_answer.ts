import { CONTROLS, escapeControl, KIB, orElse, shortened } from "../../base/mod.ts";

/** The maximum number of bytes read from a collector's response. */
const ANSWER_BYTES_MAX = 64 * KIB;
const REASON_LENGTH_MAX = 300;
/** Shorter header values, such as a tenant's number, are not redacted as API keys. */
const KEY_LENGTH_MIN = 6;
const CONTROL = new RegExp(`[${CONTROLS}]`, "gu");

/** The content of a collector's response. */
export interface CollectorAnswer {
  /** Spans that the collector has refused in spite of a status of success. */
  readonly rejectedSpans: number;
  /** The collector's message on one line; empty if there is none. */
  readonly reason: string;
}

/**
 * Reads OTLP's `partialSuccess`, the `Status` of a failure, or the plain text of a failure. The reason leaves out the values of
 * `sent` and of the URL's query, since a collector may quote a key. Never throws: the status alone decides about a retry.
 */
export async function readCollectorAnswer(response: Response, sent: Headers): Promise<CollectorAnswer> {
  const text = await textOf(response);
  const json = orElse(() => JSON.parse(text), undefined);
  // Protobuf's JSON allows both spellings of a field.
  const partial = json?.partialSuccess ?? json?.partial_success;
  const count = partial?.rejectedSpans ?? partial?.rejected_spans;
  const isPage = /^\s*</.test(text);
  const words = response.ok ? partial?.errorMessage ?? partial?.error_message : json?.message ?? (isPage ? "" : text);
  return {
    rejectedSpans: typeof count !== "object" && /^\d+$/.test(count) ? Number(count) : 0,
    reason: typeof words === "string" ? printable(withoutKeys(words, sent, response.url)) : "",
  };
}

async function textOf({ body }: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of body ?? []) {
      chunks.push(chunk);
      if ((bytes += chunk.length) >= ANSWER_BYTES_MAX) break;
    }
  } catch {
    // The bytes that arrived before the connection broke may still hold the reason.
  }
  return Buffer.concat(chunks).toString("utf8", 0, ANSWER_BYTES_MAX);
}

function withoutKeys(text: string, sent: Headers, url: string): string {
  const query = URL.parse(url)?.search.slice(1) ?? "";
  const basic = /^Basic (.+)/i.exec(sent.get("Authorization") ?? "")?.[1] ?? "";
  const keys = [
    ...sent.values().map((value) => value.replace(/^(?:Basic|Bearer) /i, "")),
    Buffer.from(basic, "base64").toString().replace(/^[^:]*:/, ""),
    ...query.split("&").map((pair) => pair.replace(/^[^=]*=/, "")),
    ...new URLSearchParams(query).values(),
  ];
  return keys.filter(({ length }) => length >= KEY_LENGTH_MIN).reduce((rest, key) => rest.replaceAll(key, "..."), text);
}

function printable(text: string): string {
  return shortened(text.trim().replace(/\s+/g, " "), REASON_LENGTH_MAX).replace(CONTROL, escapeControl);
}
