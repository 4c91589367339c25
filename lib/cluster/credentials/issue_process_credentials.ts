import { CellError, MINUTE, type Notifier } from "../../base/mod.ts";
import { INSTANCE_LIFETIME_MS, type NodeIdentity } from "../../net/identity/mod.ts";
import type { CredentialsRequest, IssuedCredentials } from "../../service/agent_api/mod.ts";
import type { ProcessAttestor } from "./process_attestor.ts";

/** A certificate is made anew after this: the other half of its life is for an agent that is away, and for clocks. */
export const RENEW_AFTER_MS = INSTANCE_LIFETIME_MS / 2;
/** When the node's own certificate ends soon, those of its instances do too. They are made anew no more often than this. */
const RENEW_AFTER_MS_MIN = 1 * MINUTE;

/** What certificates are made from. */
export interface CredentialsIssuer {
  /** Changes when the node's own certificate is renewed. */
  readonly identity: NodeIdentity;
  /** Ids of the nodes that were removed. */
  revoked(): string[];
  /** The list of roots, encoded; empty while the founder is the only one. */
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
 * Who a process is to others: at once, and anew before that expires and whenever `renewed` is notified. Ends with
 * `signal`. Throws PERMISSION_DENIED when the process is not, or is no longer, what it says, FAILED_PRECONDITION when
 * it could not read its chain.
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
    const [nowMs, roots] = [Date.now(), issuer.roots()];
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
  const why = "it runs a version of cell that knows one holder only, and another one has certified this node";
  const message = `certifying ${instance.slice(0, 128)}: ${why}. Start it with this version.`;
  return new CellError("FAILED_PRECONDITION", message, { data: { started: false } });
}
