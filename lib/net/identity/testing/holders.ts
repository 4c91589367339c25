import { assert } from "../../../base/mod.ts";
import { draftDemotion } from "../../roots/mod.ts";
import { Authority } from "../authority.ts";
import { createKeyPair } from "../key_pair.ts";
import type { NodeIdentity } from "../node_identity.ts";
import type { RootBook } from "../root_book.ts";
import { memberTagOf } from "../root_statement.ts";

/** A new holder below `signer`, of which `book` knows afterwards. */
export async function promote(book: RootBook, signer: Authority, node?: string): Promise<Authority> {
  const key = createKeyPair();
  const grant = await signer.grant({ publicKey: key.publicKey, node, signerNode: undefined });
  assert(book.add(grant) === undefined, "a grant is taken");
  const lineage = [grant, ...book.list.lineage(signer.id).map(({ bytes }) => bytes)];
  return new Authority(key, signer.certificatePem, lineage);
}

/** Demotes `target` in `book`, and keeps `kept` as members. Gives the statement. */
export function demote(
  book: RootBook,
  signer: Authority,
  target: Authority,
  kept: readonly NodeIdentity[],
  atMs: number,
): Uint8Array {
  const members = new Set(kept.map(({ nodeId, name }) => memberTagOf(nodeId, name)));
  const draft = draftDemotion(book.list, { signer: signer.id, target: target.id, members, atMs });
  assert(draft !== undefined, "the signer may demote the target");
  const statement = signer.demote(draft);
  assert(book.add(statement) === undefined, "a demotion is taken");
  return statement;
}
