import { createAuthority } from "./authority.ts";
import type { AdoptedIdentity, StoredIdentity } from "./identity_file.ts";
import { createNodeRequest } from "./node_signing_request.ts";

/**
 * Whether this node's certificate is invalid at `nowMs` and the node, being an authority, can reissue it. That happens
 * on a board that was set up with its clock at 1970, after months offline, and after the clock was ahead. False before
 * the CA certificate's start: then the clock is wrong, and a new certificate would not help.
 */
export function canRecertify({ node, authority }: StoredIdentity, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs } = node.trust.caCertificate;
  if (authority === undefined || nowMs < notBeforeMs) return false;
  // Only the founder can reissue the CA certificate.
  if (nowMs >= notAfterMs && authority.id !== node.clusterId) return false;
  return nowMs >= Math.min(node.notAfterMs, notAfterMs) || nowMs < node.certificate.notBeforeMs;
}

/**
 * Reissues this node's certificates so that they are valid now. The keys stay, and so do the ids of the node and the
 * cluster. The CA certificate keeps its start time, so that it stays valid if the clock is ahead now and corrected
 * later.
 */
export async function recertify({ node, authority }: StoredIdentity, nowMs: number): Promise<AdoptedIdentity> {
  const { notBeforeMs, notAfterMs } = node.trust.caCertificate;
  const issuer = nowMs >= notAfterMs ? await createAuthority(nowMs, authority!.key, notBeforeMs) : authority!;
  const { certificatePem } = await issuer.issueNode(createNodeRequest(node.key, node.name), nowMs);
  return { key: node.key, certificatePem, authorityPem: issuer.certificatePem };
}
