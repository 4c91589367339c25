import { assert, CellError, DAY, HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import type { Certificate } from "./certificate_parser.ts";

/**
 * The tolerated clock skew between machines. Certificates are accepted this long before and after their validity
 * period.
 */
export const CLOCK_TOLERANCE_MS = 10 * MINUTE;

/** The advice on how to get a new join token. */
const NEW_TOKEN = "run cell join again with a new token (cell token create on a machine of the cluster).";
/** The advice in errors when the other machine has no valid certificate. */
export const JOIN_AGAIN = `On that machine, ${NEW_TOKEN}`;
/** The advice in errors when this machine has no valid certificate. */
export const JOIN_AGAIN_HERE = `On this machine, ${NEW_TOKEN}`;

/**
 * Returns the UNAUTHENTICATED error for a peer that fails verification. `peer` is its address, and `why` names the
 * certificate and the problem.
 */
export function refused(peer: string, why: string, cause?: unknown): CellError {
  return new CellError("UNAUTHENTICATED", `checking who ${peer} is: ${why}`, { cause });
}

/**
 * Throws unless a certificate is valid at `nowMs`, within `CLOCK_TOLERANCE_MS`. `what` names the certificate in the
 * error.
 */
export function checkTime(certificate: Certificate, what: string, remedy: string, peer: string, nowMs: number): void {
  assert(!Number.isNaN(new Date(nowMs).getTime()), `a clock says ${nowMs}`);
  const { notBeforeMs, notAfterMs } = certificate;
  const clock = `this machine's clock says ${iso(nowMs)}`;
  if (nowMs > notAfterMs + CLOCK_TOLERANCE_MS) {
    const since = roundDuration(nowMs - notAfterMs);
    throw refused(
      peer,
      `${what} expired ${since} ago, at ${iso(notAfterMs)} (${clock}). ${remedy} Or a clock is wrong.`,
    );
  }
  if (nowMs < notBeforeMs - CLOCK_TOLERANCE_MS) {
    // Add the tolerance to get the time of issue, because the issuer backdated the certificate by that much.
    const off = roundDuration(notBeforeMs + CLOCK_TOLERANCE_MS - nowMs);
    const start = `it begins at ${iso(notBeforeMs)} (${clock})`;
    throw refused(
      peer,
      `${what} is not yet valid: ${start}. The clocks of this machine and of the one that issued it differ by ${off} or more; ` +
        "set them, for example with timedatectl set-ntp true.",
    );
  }
}

function iso(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/\.\d+Z$/, "Z");
}

function roundDuration(durationMs: number): string {
  if (durationMs < 2 * MINUTE) return `${Math.ceil(durationMs / SECOND)} s`;
  if (durationMs < 2 * HOUR) return `${Math.round(durationMs / MINUTE)} min`;
  return durationMs < 2 * DAY ? `${Math.round(durationMs / HOUR)} h` : `${Math.round(durationMs / DAY)} days`;
}
