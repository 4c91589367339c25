import { expect, test } from "bun:test";
import { ByteWriter, MINUTE, seededRandom } from "../../base/mod.ts";
import { MEMBERS_GRACE_MS } from "../root_key_rules/mod.ts";
import { Authority, createAuthority } from "./authority.ts";
import { createKeyPair } from "./key_pair.ts";
import { NodeIdentity } from "./node_identity.ts";
import { createNodeRequest } from "./node_signing_request.ts";
import { RevocationSet } from "./revocation_set.ts";
import { admit, demote, FOUNDED_MS, promote } from "./testing/mod.ts";
import { createTrust, type Trust } from "./trust_anchors.ts";
import { verifyNode } from "./verify_node_certificate.ts";

const ann = await createAuthority(FOUNDED_MS);
const { roots: promoted } = createTrust(ann.certificatePem);
const bob = await promote(promoted, ann, "b".repeat(32));
const paper = await promote(promoted, ann);
const NODE = "1".repeat(32);
const BY = "2".repeat(32);

function trustOf(list: Uint8Array = promoted.encode()): Trust {
  const trust = createTrust(ann.certificatePem);
  trust.roots.replace(list);
  return trust;
}

/** A trust in which bob and the recovery key have demoted ann. */
function withoutAnn(kept: NodeIdentity[] = [], trust = trustOf()): Trust {
  trust.roots.add(paper.vote(ann.id, FOUNDED_MS));
  demote(trust.roots, bob, ann, kept, FOUNDED_MS);
  return trust;
}

function listOf(...statements: Uint8Array[]): Uint8Array {
  return statements.reduce((writer, bytes) => writer.block(bytes), new ByteWriter(1024)).finish();
}

test("a list with a vote and a demotion comes back whole, and tells of a change once", () => {
  const { roots } = withoutAnn();
  roots.add(paper.vote(bob.id, FOUNDED_MS));
  const { roots: other } = createTrust(ann.certificatePem);
  let changes = 0;
  other.onChange = () => changes++;
  for (let round = 0; round < 2; round++) {
    expect(other.merge(roots.encode())).toEqual({ defiant: [], fault: undefined });
  }
  expect([other.digest(), other.list.authorities(), changes]).toEqual([roots.digest(), [bob.id, paper.id], 1]);
  expect([other.list.nodeOf(bob.id), other.list.nodeOf(paper.id)]).toEqual(["b".repeat(32), undefined]);
});

test("a list with any byte changed or cut off demotes nobody, and never throws", () => {
  const list = withoutAnn().roots.encode();
  const random = seededRandom(1);
  for (let round = 0; round < 300; round++) {
    const at = Math.floor(random() * list.length);
    const changed = round % 3 === 0 ? list.slice(0, at) : list.with(at, list[at]! ^ (1 << (round % 8)));
    const { roots } = createTrust(ann.certificatePem);
    roots.merge(changed);
    expect(roots.list.isAuthority(ann.id), `byte ${at}`).toBe(true);
    for (const root of roots.list.roots()) expect([ann.id, bob.id, paper.id]).toContain(root);
  }
});

test("statements of another cluster, of a node's key and of a later version are not taken", async () => {
  const { roots } = trustOf();
  const foreign = await createAuthority(FOUNDED_MS);
  const content = { publicKey: createKeyPair().publicKey, node: undefined, signerNode: undefined };
  expect(() => roots.add(foreign.vote(bob.id, FOUNDED_MS))).not.toThrow();
  expect(roots.merge(listOf(await foreign.grant(content))).fault).toContain("a grant of this cluster");
  const node = await admit(ann, "pi");
  expect(roots.merge(listOf(node.certificate.der)).fault).toContain("a grant of this cluster");
  const pretender = new Authority(node.key, ann.certificatePem, [node.certificate.der]);
  expect(roots.add(await pretender.grant(content))).toBe("unknown root");
  expect(roots.merge(listOf(new Uint8Array(100).fill(9))).fault).toBeUndefined();
  expect(roots.digest()).toBe(promoted.digest());
  expect(() => roots.replace(Uint8Array.of(9, 0, 0, 0, 1))).toThrow("reading the list of roots");
  expect(roots.digest()).toBe(promoted.digest());
});

test("a demoted founder is named when it goes on signing", async () => {
  const thief = trustOf().roots;
  await promote(thief, ann);
  demote(thief, ann, bob, [], FOUNDED_MS - 1);
  const { roots } = withoutAnn();
  expect(roots.merge(thief.encode()).defiant).toEqual([ann.id]);
  expect(roots.list.authorities()).toEqual([bob.id, paper.id]);
});

test("a demoted key can neither rename a member that stays, nor keep it beyond 90 days", async () => {
  const pi = await admit(ann, "pi");
  const trust = withoutAnn([pi]);
  const verify = async (name: string, nowMs: number) => {
    const { certificatePem } = await ann.issueNode(createNodeRequest(pi.key, name), nowMs);
    return verifyNode(new NodeIdentity(pi.key, certificatePem, ann.certificatePem).certificate.der, trust, nowMs, "it");
  };
  expect((await verify("pi", FOUNDED_MS)).name).toBe("pi");
  await expect(verify("manager", FOUNDED_MS)).rejects.toThrow("was demoted");
  await expect(verify("pi", FOUNDED_MS + MEMBERS_GRACE_MS + MINUTE)).rejects.toThrow("was demoted");
});

test("any authority removes a node, and a demoted one does not, whatever date it writes", () => {
  const set = new RevocationSet(withoutAnn().roots);
  const late = ann.revoke(NODE, BY, FOUNDED_MS - MINUTE);
  expect(set.read(late)).toBeUndefined();
  const added = set.merge(Buffer.concat([late, paper.revoke(BY, NODE, FOUNDED_MS)]), FOUNDED_MS);
  expect([added.map(({ node }) => node), set.has(NODE)]).toEqual([[BY], false]);
});

test("a removal outlasts its signer's demotion and a restart, until an authority has signed it anew", () => {
  const trust = trustOf();
  const set = new RevocationSet(trust.roots);
  set.add(ann.revoke(NODE, BY, FOUNDED_MS), FOUNDED_MS);
  withoutAnn([], trust);
  const restarted = new RevocationSet(trust.roots);
  restarted.restore(set.encode(), FOUNDED_MS);
  expect([restarted.dropVoid(), restarted.orphans().map(({ node }) => node)]).toEqual([false, [NODE]]);
  restarted.merge(bob.revoke(NODE, BY, FOUNDED_MS + 1), FOUNDED_MS);
  expect([restarted.has(NODE), restarted.orphans()]).toEqual([true, []]);
});

test("the removals of a root whose grant has become void are dropped", async () => {
  const { roots } = trustOf();
  const puppet = await promote(roots, ann);
  const set = new RevocationSet(roots);
  set.add(puppet.revoke(NODE, BY, FOUNDED_MS), FOUNDED_MS);
  roots.merge(withoutAnn().roots.encode());
  expect([set.dropVoid(), set.has(NODE)]).toEqual([true, false]);
});
