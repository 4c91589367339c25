/** Number formatting for the page. The gateway uses it for the texts of findings too. */

/** The placeholder for an unknown value. */
export const NONE = "–";

/** Formats a rate: `0`, `0.4`, `12`, `1,234`, `123k`, `1.2M`. */
export function rateText(perSecond: number): string {
  if (perSecond === 0) return "0";
  if (perSecond < 0.05) return "<0.1";
  if (perSecond < 9.95) return perSecond.toFixed(1);
  if (perSecond < 99_999.5) return Math.round(perSecond).toLocaleString("en-US");
  return perSecond < 999_500 ? `${Math.round(perSecond / 1000)}k` : `${(perSecond / 1e6).toFixed(1)}M`;
}

/**
 * Formats a latency: `<1 µs`, `120 µs`, `4.1 ms`, `33 ms`, `1.5 s`. Buckets are only precise to an eighth, so it shows
 * few digits.
 */
export function microsText(micros: number | null): string {
  if (micros === null) return NONE;
  if (micros < 1) return "<1 µs";
  if (micros < 999.5) return `${Math.round(micros)} µs`;
  return micros < 999_500 ? `${short(micros / 1000)} ms` : `${short(micros / 1e6)} s`;
}

/** Formats a fraction as a percentage: `0.4%`, `37%`. */
export function percentText(share: number | null): string {
  if (share === null) return NONE;
  return share === 0 ? "0%" : share < 0.0005 ? "<0.1%" : `${short(share * 100)}%`;
}

/** Formats a size: `9.5 MiB`, `120 MiB`, `1.5 GiB`. */
export function bytesText(bytes: number | null): string {
  if (bytes === null) return NONE;
  return bytes < 2 ** 30 ? `${short(bytes / 2 ** 20)} MiB` : `${short(bytes / 2 ** 30)} GiB`;
}

/** Formats a duration: `12 s`, `3 min`, `5 h`, `12 d`. */
export function durationText(ms: number | null): string {
  if (ms === null) return NONE;
  const seconds = Math.floor(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} d`;
}

/** Formats a count with its noun: `1 node`, `3 nodes`. */
export function countText(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function short(value: number): string {
  return value.toFixed(value < 9.95 ? 1 : 0);
}
