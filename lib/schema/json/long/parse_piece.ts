import { parseJson } from "../parse_json.ts";

/**
 * Matches a JSON integer of 16 to 20 digits, which may need a bigint. Shorter integers are exact as numbers, and longer
 * ones do not fit in 64 bits.
 */
const LONG_INTEGER = /(?<![\d.eE+-])-?\d{16,20}(?![\d.eE])/g;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * The prefix of the string that replaces a long integer during `JSON.parse`, to preserve its digits. It is random, so
 * no client can send it.
 */
const MARK = `${crypto.randomUUID()}:`;

/**
 * Parses JSON like `parseJson`, with bigints for integers that a number cannot hold. It avoids the per-value callback
 * of `parseJson`, which would block other calls for seconds on a long body.
 */
export function parsePiece(text: string, what: string): unknown {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return parseJson(text, what);
  }
  const marked = withMarks(text);
  return marked === text ? json : withBigints(JSON.parse(marked));
}

/** Rewrites valid JSON so that each long integer becomes a string that begins with `MARK`. */
function withMarks(text: string): string {
  let at = 0;
  let isInString = false;
  return text.replace(LONG_INTEGER, (digits, start: number) => {
    for (; at < start; at++) {
      const code = text.charCodeAt(at);
      if (code === BACKSLASH) at++;
      else if (code === QUOTE) isInString = !isInString;
    }
    return isInString || Number.isSafeInteger(Number(digits)) ? digits : `"${MARK}${digits}"`;
  });
}

/** Replaces marked strings with bigints. It does not recurse, because the value's depth has not been checked yet. */
function withBigints(json: unknown): unknown {
  const root = [json];
  const open: object[] = [root];
  for (let container; (container = open.pop() as Record<string | number, unknown> | undefined) !== undefined;) {
    for (const key of Array.isArray(container) ? container.keys() : Object.keys(container)) {
      const value = container[key];
      if (typeof value === "object" && value !== null) open.push(value);
      else if (typeof value === "string" && value.startsWith(MARK)) container[key] = BigInt(value.slice(MARK.length));
    }
  }
  return root[0];
}
