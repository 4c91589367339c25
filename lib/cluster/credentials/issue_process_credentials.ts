import { type CellError, MINUTE, type Notifier, notStartedError } from "../../base/mod.ts";
import { INSTANCE_LIFETIME_MS, type NodeIdentity } from "../../net/identity/mod.ts";
import type { CredentialsRequest, IssuedCredentials } from "../../service/agent_api/mod.ts";
import type { ProcessAttestor } from "./process_attestor.ts";

/**
 * The age at which a process certificate is renewed. The remaining half of its lifetime covers agent downtime and clock
 * skew.
 */
export const RENEW_AFTER_MS = INSTANCE_LIFETIME_MS / 2;
/**
 * The minimum interval between renewals. It matters when the node's certificate is about to expire, which shortens
 * instance certificates too.
 */
const RENEW_AFTER_MS_MIN = 1 * MINUTE;

/** The node state from which process certificates are issued. */
export interface CredentialsIssuer {
  /** The node's key and certificate. Changes when the certificate is renewed. */
  readonly identity: NodeIdentity;
  /** Ids of the nodes that were removed. */
  revoked(): string[];
  /** Returns the encoded list of the cluster's root keys; empty while the founder's key is the only one. */
  roots(): Uint8Array;
  /** Where processes of this node listen. */
  readonly host: string;
  readonly portFirst: number;
  readonly portLast: number;
  /**
   * Notified when nodes were removed, when the roots have changed, when the node's certificate was renewed, and when
   * the clock has jumped.
   */
  readonly renewed: Notifier;
}

/**
 * Yields credentials for a local process: immediately, again before they expire, and whenever `renewed` is notified.
 * Ends when `signal` is aborted. Throws PERMISSION_DENIED if the process is not, or no longer, the instance that it
 * claims to be, and FAILED_PRECONDITION if the process would be unable to read its certificate chain.
 */
export async function* issueCredentials(
  { service, instance, publicKey, knowsRoots }: CredentialsRequest & { readonly knowsRoots?: boolean },
  process: Pick<ProcessAttestor, "identify">,
  issuer: CredentialsIssuer,
  signal: AbortSignal,
): AsyncGenerator<IssuedCredentials, void, void> {
  while (!signal.aborted) {
    const { identity, renewed } = issuer;
    const seen = renewed.count;
    const certified = process.identify(service, instance);
    if (!knowsRoots && identity.lineage.length > 0) throw tooOld(instance);
    const nowMs = Date.now();
    const roots = issuer.roots();
    const { chainPem, notAfterMs } = await identity.issueInstance({ publicKey, ...certified }, nowMs);
    yield {
      cluster: identity.clusterId,
      nodeId: identity.nodeId,
      chain: chainPem,
      authority: identity.authorityPem,
      ...(roots.length > 0 && { roots }),
      expiresAt: new Date(notAfterMs),
      revoked: issuer.revoked(),
      host: issuer.host,
      portFirst: issuer.portFirst,
      portLast: issuer.portLast,
    };
    const delayMs = Math.max(RENEW_AFTER_MS_MIN, Math.min(RENEW_AFTER_MS, (notAfterMs - nowMs) / 2));
    await renewed.after(seen, signal, delayMs);
  }
}

function tooOld(instance: string): CellError {
  const why = "it runs a version of cell that supports only one authority, and another one has certified this node";
  const message = `certifying ${instance.slice(0, 128)}: ${why}. Start it with this version.`;
  return notStartedError("FAILED_PRECONDITION", message);
}
