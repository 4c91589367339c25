/** The call and error counts of one or more instances. */
export interface CallCounts {
  readonly calls: number;
  readonly errors: number;
  /** The number of requests whose clients gave up waiting. Set only in the answer to a ping. */
  readonly unanswered?: number | undefined;
  /** How many of `calls` are still in flight. @default the previous value */
  readonly inFlight?: number;
}

/** The minimum number of errors that can fail a release. One caller with a typo can cause fewer. */
export const ERRORS_MIN = 5;
/** The minimum rise of the error rate, as a fraction of all calls, that rolls a release back. */
export const RISE_MIN = 0.02;
/**
 * The significance threshold, as -ln(p) for p = 1/1000. At most one good release in a thousand is rolled back by
 * chance; a release whose first five calls all fail is detected at once.
 */
export const SURPRISE_MIN = Math.log(1000);

/**
 * Whether a new release fails so much more often than the old one that chance does not explain it.
 *
 * With k errors in n calls and the old error rate q, the probability of at least k errors by chance is at most
 * e^(-n D(k/n || q)), where D is the relative entropy (Chernoff, Hoeffding 1963). The bound holds for any n. q is
 * Laplace's estimate (errors + 1) / (calls + 2). If the old release had no calls, q is 1/2, and ten failures out of ten
 * are needed. A fixed threshold was rejected: it is too low for a service that normally fails every tenth call, and too
 * high for one that never fails.
 */
export function errorRateJumped(before: CallCounts, after: CallCounts): boolean {
  if (after.errors < ERRORS_MIN) return false;
  const usual = (before.errors + 1) / (before.calls + 2);
  const rate = Math.min(1, after.errors / Math.max(1, after.calls));
  if (rate < usual + RISE_MIN) return false;
  return after.calls * relativeEntropy(rate, usual) >= SURPRISE_MIN;
}

function relativeEntropy(rate: number, usual: number): number {
  const ofErrors = rate * Math.log(rate / usual);
  return rate === 1 ? ofErrors : ofErrors + (1 - rate) * Math.log((1 - rate) / (1 - usual));
}
