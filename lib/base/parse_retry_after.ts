import { SECOND } from "./unit_constants.ts";

/** The wait that a `Retry-After` header asks for (RFC 9110, 10.2.3). `nowMs` is the server's time, if that is known. */
export function parseRetryAfterMs(header: string | null | undefined, nowMs: number): number | undefined {
  const text = header?.trim() ?? "";
  // The RFC allows whole seconds only, but some servers send fractions.
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * SECOND;
  const ms = Date.parse(text) - nowMs;
  return /^[a-z]{3}/i.test(text) && !Number.isNaN(ms) ? Math.max(ms, 0) : undefined;
}
