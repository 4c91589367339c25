import { formatMicros } from "../options/duration.ts";

/** A round trip with three digits; "-" for none. */
export function formatRtt(rttMs: number | null): string {
  if (rttMs === null) return "-";
  return rttMs === 0 ? "0" : formatMicros(1000 * rttMs);
}

/** A relative error in percent; "-" for none. */
export function formatError(error: number | null): string {
  return error === null ? "-" : `${Math.round(100 * error)} %`;
}
