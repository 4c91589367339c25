import type { MembershipOptions } from "./membership_options.ts";

/** The cluster size above which the push/pull interval grows with every doubling. */
const PUSH_PULL_MEMBERS = 32;
/** The fraction of an indirect probe's time after which the intermediary sends a nack. */
const NACK_SHARE = 0.8;

/** Returns how many times each node sends a rumour in a cluster of `live` members. */
export function retransmissions(multiplier: number, live: number): number {
  return multiplier * Math.ceil(Math.log10(live + 1));
}

/** Returns the minimum suspicion timeout in a cluster of `live` members. */
export function suspicionMsMin(options: MembershipOptions, live: number): number {
  return options.suspicionMultiplier * Math.max(1, Math.log10(live)) * options.probeIntervalMs;
}

/**
 * Returns the number of confirmations that reduce a suspicion timeout to its minimum. That is the multiplier minus two,
 * since two probe intervals pass before other nodes can confirm; or 0 if the cluster has too few other members.
 */
export function confirmationsExpected(options: MembershipOptions, live: number): number {
  const expected = options.suspicionMultiplier - 2;
  return options.isPlainSwim || live - 2 < expected ? 0 : Math.max(0, expected);
}

/** How long from one push/pull to the next. */
export function pushPullMs(intervalMs: number, live: number): number {
  if (live <= PUSH_PULL_MEMBERS) return intervalMs;
  return intervalMs * (Math.ceil(Math.log2(live / PUSH_PULL_MEMBERS)) + 1);
}

/**
 * Returns how long the intermediary of an indirect probe waits before it sends a nack, leaving time for the nack to
 * arrive.
 */
export function nackMs({ probeIntervalMs, probeTimeoutMs }: MembershipOptions): number {
  return NACK_SHARE * Math.min(probeTimeoutMs, probeIntervalMs - probeTimeoutMs);
}
