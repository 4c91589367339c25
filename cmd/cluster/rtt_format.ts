import { formatMicros } from "../options/duration.ts";

/** Formats a round-trip time with three significant digits, or "-" for null. */
export function formatRtt(rttMs: number | null): string {
  if (rttMs === null) return "-";
  return rttMs === 0 ? "0" : formatMicros(1000 * rttMs);
}

/** Formats a relative error as a percentage, or "-" for null. */
export function formatError(error: number | null): string {
  return error === null ? "-" : `${Math.round(100 * error)} %`;
}
