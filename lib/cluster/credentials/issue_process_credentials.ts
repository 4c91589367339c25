import { MINUTE, type Notifier } from "../../base/mod.ts";
import { INSTANCE_LIFETIME_MS, type NodeIdentity } from "../../net/identity/mod.ts";
import type { CredentialsRequest, IssuedCredentials } from "../../service/agent_api/mod.ts";
import type { CertificateSubject } from "../../service/network/mod.ts";
import type { ProcessAttestor } from "./process_attestor.ts";
import { recordedConfinement } from "../../host/home/mod.ts";
import { storedPlansOf } from "../../host/sandbox/mod.ts";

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
 * claims to be.
 */
export async function* issueCredentials(
  { service, instance, publicKey }: CredentialsRequest,
  process: Pick<ProcessAttestor, "identify">,
  issuer: CredentialsIssuer,
  signal: AbortSignal,
): AsyncGenerator<IssuedCredentials, void, void> {
  while (!signal.aborted) {
    const { identity, renewed } = issuer;
    const seen = renewed.count;
    const certified = process.identify(service, instance);
    const confinedTo = confinementOf(certified);
    const nowMs = Date.now();
    const roots = issuer.roots();
    const { chainPem, notAfterMs } = await identity.issueInstance({ publicKey, ...certified, confinedTo }, nowMs);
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

/** An instance goes by its own sandbox, so that a failed trial of confined code leaves no mark on the release before it. */
function confinementOf({ service, instance }: CertificateSubject): string | undefined {
  const realm = recordedConfinement(service);
  const own = realm === undefined ? [] : storedPlansOf(service).filter((plan) => plan.instance === instance);
  return own.length > 0 && own.every(({ confined }) => confined === undefined) ? undefined : realm;
}
