import { formatPercentage } from "./parse_percentage.ts";

/** The line among a kept service's `problems` that reports a roll-out in progress. It is no fault. */
export function rolloutNotice({ release, canary }: { release: number | null; canary?: number | undefined }): string {
  const stage = canary === undefined ? "rolls out" : `is a canary with ${formatPercentage(canary)} of the calls`;
  return `release ${release} ${stage}`;
}
