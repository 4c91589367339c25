/** When to order. These functions are pure, and all nodes get the same results from the same records. */
import { DAY, hashText, HOUR, MINUTE } from "../../base/mod.ts";
import type { RenewalInfo } from "../acme/mod.ts";
import type { Certificate } from "./certificate.ts";
import type { Attempt } from "./records.ts";

/** Let's Encrypt allows so many failed validations of a name in an hour. */
const FAILURES_PER_HOUR_MAX = 5;
const RETRY_MS_MIN = 1 * MINUTE;
const RETRY_MS_MAX = 6 * HOUR;
/** Let's Encrypt pauses a name that fails more than once a day for long. After so many failures the backoff is a day. */
const FAILURES_BEFORE_DAILY = 60;
/** An authority whose ARI always says "now" gets no more than one order in this time. */
const AGE_MS_MIN = 6 * HOUR;

type Validity = Pick<Certificate, "serial" | "notBeforeMs" | "notAfterMs">;

/** A wait of `ms`, shortened so that a certificate of any life has ten of them in its last third. */
export function scaledMs(ms: number, certificate: Validity | undefined): number {
  return certificate === undefined ? ms : Math.min(ms, (certificate.notAfterMs - certificate.notBeforeMs) / 30);
}

/** When a third of the life is left, unless the authority's window excludes that time. A sixth of the life stays for retries. */
export function renewalTimeMs(certificate: Validity, info: RenewalInfo | undefined): number {
  const { serial, notBeforeMs, notAfterMs } = certificate;
  const lifeMs = notAfterMs - notBeforeMs;
  const usualMs = notAfterMs - lifeMs / 3;
  if (info === undefined || (info.startMs <= usualMs && usualMs <= info.endMs)) return usualMs;
  const chosenMs = info.startMs + (info.endMs - info.startMs) * (hashText(serial) >>> 0) / 2 ** 32;
  return Math.min(chosenMs, notAfterMs - lifeMs / 6);
}

/** The attempt to replace `certificate`: the stored one, or a new one if the stored one is over. */
export function currentAttempt(stored: Attempt | undefined, certificate: Validity | undefined): Attempt {
  const replaces = certificate?.serial ?? "";
  if (stored?.replaces === replaces) return stored;
  const failedAtMs = stored?.failedAtMs ?? [];
  // Only the first certificate of a host may be replaced at once.
  const isRenewal = certificate !== undefined && stored?.replaces && stored.order;
  const retryAtMs = isRenewal ? stored.order.createdAtMs + scaledMs(AGE_MS_MIN, certificate) : 0;
  return { replaces, isForced: false, failures: 0, retryAtMs, blockedUntilMs: 0, failedAtMs, error: "", order: null };
}

/** The time before which an order would exceed a limit of the authority. */
export function limitEndMs({ blockedUntilMs, failedAtMs }: Attempt): number {
  return Math.max(blockedUntilMs, (failedAtMs.at(-FAILURES_PER_HOUR_MAX) ?? -Infinity) + HOUR + MINUTE);
}

/** When to begin or resume an order. An attempt that has begun goes on, also if the authority moves its window. */
export function orderTimeMs(
  attempt: Attempt,
  certificate: Validity | undefined,
  info: RenewalInfo | undefined,
): number {
  const isWanted = certificate === undefined || attempt.isForced || attempt.order !== null || attempt.error !== "";
  return Math.max(isWanted ? 0 : renewalTimeMs(certificate, info), attempt.retryAtMs, limitEndMs(attempt));
}

/** The attempt after an order has failed for good. The waits are 1, 3, 9, 27 minutes and so on. */
export function afterFailure(
  attempt: Attempt,
  certificate: Validity | undefined,
  error: string,
  nowMs: number,
): Attempt {
  const failures = attempt.failures + 1;
  const waitMs = failures >= FAILURES_BEFORE_DAILY
    ? DAY
    : Math.min(RETRY_MS_MAX, scaledMs(RETRY_MS_MIN, certificate) * 3 ** attempt.failures);
  const failedAtMs = [...attempt.failedAtMs, nowMs].slice(-FAILURES_PER_HOUR_MAX);
  return { ...attempt, failures, retryAtMs: nowMs + waitMs, failedAtMs, error, order: null };
}
