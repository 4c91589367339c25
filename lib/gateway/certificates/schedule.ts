/**
 * Decides when to order certificates. These functions are pure, so all nodes get the same results from the same
 * records.
 */
import { DAY, hashText, HOUR, MINUTE } from "../../base/mod.ts";
import type { RenewalInfo } from "../acme/mod.ts";
import type { Certificate } from "./certificate.ts";
import type { Attempt } from "./records.ts";

/** The number of failed validations that Let's Encrypt allows per name and hour. */
const FAILURES_PER_HOUR_MAX = 5;
const RETRY_MS_MIN = 1 * MINUTE;
const RETRY_MS_MAX = 6 * HOUR;
/**
 * After this many failures the backoff is a day. Let's Encrypt pauses a name that keeps failing more than once a day.
 */
const FAILURES_BEFORE_DAILY = 60;
/** The minimum time between renewals, in case an authority's ARI always says "now". */
const AGE_MS_MIN = 6 * HOUR;

type Validity = Pick<Certificate, "serial" | "notBeforeMs" | "notAfterMs">;

/** Returns the wait `ms`, capped so that ten waits fit into the last third of the certificate's lifetime. */
export function scaledMs(ms: number, certificate: Validity | undefined): number {
  return certificate === undefined ? ms : Math.min(ms, (certificate.notAfterMs - certificate.notBeforeMs) / 30);
}

/**
 * Returns when to renew: with a third of the lifetime left, unless the authority's window excludes that. At least a
 * sixth stays for retries.
 */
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
  // After a renewal, wait a minimum time before the next order. There is no such wait after a host's first certificate.
  const isRenewal = certificate !== undefined && stored?.replaces && stored.order;
  const retryAtMs = isRenewal ? stored.order.createdAtMs + scaledMs(AGE_MS_MIN, certificate) : 0;
  return { replaces, isForced: false, failures: 0, retryAtMs, blockedUntilMs: 0, failedAtMs, error: "", order: null };
}

/** The time before which an order would exceed a limit of the authority. */
export function limitEndMs({ blockedUntilMs, failedAtMs }: Attempt): number {
  return Math.max(blockedUntilMs, (failedAtMs.at(-FAILURES_PER_HOUR_MAX) ?? -Infinity) + HOUR + MINUTE);
}

/**
 * Returns when to begin or resume a certificate order. An attempt that has begun continues even if the certificate
 * authority moves its suggested renewal window.
 */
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
