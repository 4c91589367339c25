import { createAuthority } from "./authority.ts";
import type { AdoptedIdentity, StoredIdentity } from "./identity_file.ts";
import { createNodeRequest } from "./node_signing_request.ts";

/**
 * Whether a certificate is not valid that this node can make anew by itself, for it is an authority. So it is on a
 * board without a battery clock that was set up in 1970, on one that was off for months, and after a clock was ahead. At a time
 * before the authority's certificate begins the clock is wrong, and no other certificate would help.
 */
export function canRecertify({ node, authority }: StoredIdentity, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs } = node.trust.caCertificate;
  if (authority === undefined || nowMs < notBeforeMs) return false;
  // Only the founder can make its own certificate anew.
  if (nowMs >= notAfterMs && authority.id !== node.clusterId) return false;
  return nowMs >= Math.min(node.notAfterMs, notAfterMs) || nowMs < node.certificate.notBeforeMs;
}

/**
 * The same node with certificates that are valid now. The keys stay, and so do its id and that of the cluster. The authority's
 * certificate begins when it did: it is still valid if the clock is ahead now and is put right later.
 */
export async function recertify({ node, authority }: StoredIdentity, nowMs: number): Promise<AdoptedIdentity> {
  const { notBeforeMs, notAfterMs } = node.trust.caCertificate;
  const issuer = nowMs >= notAfterMs ? await createAuthority(nowMs, authority!.key, notBeforeMs) : authority!;
  const { certificatePem } = await issuer.issueNode(createNodeRequest(node.key, node.name), nowMs);
  return { key: node.key, certificatePem, authorityPem: issuer.certificatePem };
}
