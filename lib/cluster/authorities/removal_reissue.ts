import type { Authority, RevocationSet, SignedRootList } from "../../net/identity/mod.ts";
import { draftDemotion } from "../../net/root_key_rules/mod.ts";

/**
 * Re-signs the removals that demoted authorities signed, because a node that missed a removal accepts it only from a
 * current authority. Each new removal is dated one millisecond later, so it replaces the old one and keeps its expiry.
 */
export function reissueRemovals(revocations: RevocationSet, signer: Authority, self: string): Uint8Array {
  return Buffer.concat(
    revocations.orphans().map(({ node, revokedAtMs }) => signer.revoke(node, self, revokedAtMs + 1)),
  );
}

/**
 * Demotes the authorities below `signer` whose nodes are removed. That happens when a node is promoted on one side of a partition
 * and removed on the other.
 */
export function demoteRemoved(
  signedRoots: SignedRootList,
  revocations: RevocationSet,
  signer: Authority,
  members: () => ReadonlySet<string>,
): void {
  const { list } = signedRoots;
  for (const target of list.authorities()) {
    if (!revocations.has(list.nodeOf(target) ?? "") || !list.isAbove(signer.id, target)) continue;
    const draft = draftDemotion(list, { signer: signer.id, target, members: members(), atMs: Date.now() });
    if (draft !== undefined) signedRoots.add(signer.demote(draft));
  }
}
