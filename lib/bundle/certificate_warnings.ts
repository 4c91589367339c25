import { DAY } from "../base/mod.ts";
import type { BundleTransport } from "../cluster/mod.ts";

/** A node that reaches an authority has renewed its certificate before so little time is left. */
const EXPIRY_WARNING_MS = 20 * DAY;

/** Returns the day on which a certificate ends, if that is soon. */
export function nearEndOf({ notAfterMs }: { readonly notAfterMs: number }): string | undefined {
  return notAfterMs - Date.now() < EXPIRY_WARNING_MS ? new Date(notAfterMs).toISOString().slice(0, 10) : undefined;
}

/** Warns if this node's certificate ends soon. The node may be the only one that knows. */
export function ownCertificateWarnings({ identity }: BundleTransport): string[] {
  const day = nearEndOf(identity.certificate);
  if (day === undefined) return [];
  return [`the certificate of this node ends on ${day}. Export a bundle for an authority, and import one back`];
}
