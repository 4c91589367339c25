import { Authority } from "../authority.ts";
import { formatToken } from "../join_token.ts";
import { keyPairOfSeed } from "../key_pair.ts";
import { createNodeRequest } from "../node_signing_request.ts";
import { formatRecoveryKey } from "../recovery_key.ts";
import { SignedRootList } from "../signed_root_list.ts";
import { memberTagOf, statementIdOf } from "../root_statement_signing.ts";
import { demote } from "./promote_demote.ts";
import { keyOf, VECTOR_TIME_MS, vectorWorld, withFixedSerials } from "./vector_world.ts";

const SEEDS = { holder: new Uint8Array(32).fill(11), recovery: new Uint8Array(32).fill(12) };

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

/**
 * The text of `docs/vectors/roots.json`. The founder, on node ada, promotes node bob and a recovery key. These two demote the
 * founder, which then tries to demote bob.
 */
export async function rootsDocument(): Promise<string> {
  const { authority: founder, ada, bob } = await vectorWorld();
  const signedRoots = new SignedRootList(ada.trust.caCertificate);
  const steps: object[] = [];
  const note = (name: string, bytes: Uint8Array, refused?: string) =>
    steps.push({
      name,
      statement: hex(bytes),
      id: statementIdOf(bytes),
      refused,
      holders: signedRoots.list.authorities(),
    });
  const take = (name: string, bytes: Uint8Array) => note(name, bytes, signedRoots.add(bytes));
  const promote = async (name: keyof typeof SEEDS, node: string | undefined) => {
    const key = keyPairOfSeed(SEEDS[name]);
    const grant = await founder.grant({ publicKey: key.publicKey, node, signerNode: ada.nodeId });
    take(`grant of the ${name} key`, grant);
    return new Authority(key, founder.certificatePem, [grant]);
  };
  const { holder, recovery, certificatePem } = await withFixedSerials(async () => {
    const holder = await promote("holder", bob.nodeId);
    const recovery = await promote("recovery", undefined);
    return { holder, recovery, ...await holder.issueNode(createNodeRequest(keyOf("bob"), bob.name), VECTOR_TIME_MS) };
  });
  take("vote against the founder", recovery.vote(founder.id, VECTOR_TIME_MS));
  note("demotion of the founder", demote(signedRoots, holder, founder, [bob], VECTOR_TIME_MS));
  const none = { authorities: [], votes: [], cited: [], members: new Set<string>() };
  take("demotion by the founder", founder.demote({ signer: founder.id, target: holder.id, atMs: 0, ...none }));
  const token = { fingerprint: founder.fingerprint, secret: new Uint8Array(16), addresses: [], node: bob.nodeId };
  const document = {
    timeMs: VECTOR_TIME_MS,
    founder: founder.certificatePem,
    seeds: { holder: hex(SEEDS.holder), recovery: hex(SEEDS.recovery) },
    recoveryKey: formatRecoveryKey(SEEDS.recovery),
    member: { node: bob.nodeId, name: bob.name, tag: memberTagOf(bob.nodeId, bob.name), certificate: certificatePem },
    steps,
    list: hex(signedRoots.encode()),
    digest: signedRoots.digest(),
    token: formatToken(token),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
