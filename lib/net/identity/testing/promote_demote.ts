import { assert } from "../../../base/mod.ts";
import { draftDemotion } from "../../root_key_rules/mod.ts";
import { Authority } from "../authority.ts";
import { createKeyPair } from "../key_pair.ts";
import type { NodeIdentity } from "../node_identity.ts";
import type { SignedRootList } from "../signed_root_list.ts";
import { memberTagOf } from "../root_statement_signing.ts";

/** A new authority below `signer`, of which `signedRoots` knows afterwards. */
export async function promote(signedRoots: SignedRootList, signer: Authority, node?: string): Promise<Authority> {
  const key = createKeyPair();
  const grant = await signer.grant({ publicKey: key.publicKey, node, signerNode: undefined });
  assert(signedRoots.add(grant) === undefined, "a grant is taken");
  const lineage = [grant, ...signedRoots.list.lineage(signer.id).map(({ bytes }) => bytes)];
  return new Authority(key, signer.certificatePem, lineage);
}

/** Demotes `target` in `signedRoots`, and keeps `kept` as members. Gives the statement. */
export function demote(
  signedRoots: SignedRootList,
  signer: Authority,
  target: Authority,
  kept: readonly NodeIdentity[],
  atMs: number,
): Uint8Array {
  const members = new Set(kept.map(({ nodeId, name }) => memberTagOf(nodeId, name)));
  const draft = draftDemotion(signedRoots.list, { signer: signer.id, target: target.id, members, atMs });
  assert(draft !== undefined, "the signer may demote the target");
  const statement = signer.demote(draft);
  assert(signedRoots.add(statement) === undefined, "a demotion is taken");
  return statement;
}
