import { expect, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { CellError } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { createTrust, type NodeIdentity, verifyNode } from "../../net/identity/mod.ts";
import { admit, demote, promote } from "../../net/identity/testing/mod.ts";
import { holdCredentials } from "./shared_credentials.ts";
import { type CurrentCertificate, ProcessCredentials } from "./process_credentials.ts";
import type { FakeAgent } from "./testing/fake_agent.ts";
import { FakeCluster } from "./testing/fake_cluster.ts";

const WHO = { service: "hello", instance: "hello@2" };

async function agentOfOne(): Promise<FakeAgent> {
  return await (await FakeCluster.create()).node("one");
}

test("the process is certified as who it says it is, with a key that nobody else has", async () => {
  const agent = await agentOfOne();
  const one = await ProcessCredentials.begin(agent, WHO);
  const two = await ProcessCredentials.begin(agent, WHO);
  const first = await one.ready();
  const second = await two.ready();
  const { clusterId: cluster, name: nodeName } = agent.identity!;
  expect(first.credentials.identity).toEqual({ ...WHO, cluster, node: agent.node.id, nodeName });
  expect(first.credentials.key.publicKey).not.toEqual(second.credentials.key.publicKey);
  expect(agent.asked).toEqual(["credentials hello@2", "credentials hello@2"]);
  for (const credentials of [one, two]) credentials.close();
  await until(() => agent.streams.size === 0, "the streams to be given back");
});

test("a renewed certificate takes the place of the old one, and trust stays the same object", async () => {
  const agent = await agentOfOne();
  const own = await ProcessCredentials.begin(agent, WHO);
  const certificates: CurrentCertificate[] = [];
  const stop = own.listen({ onRenewed: (certificate) => void certificates.push(certificate) });
  await own.ready();
  agent.renew();
  await until(() => certificates.length === 2, "the renewed certificate");
  expect(own.certificate).toBe(certificates[1]!);
  expect(certificates[1]!.credentials.certificate).not.toEqual(certificates[0]!.credentials.certificate);
  expect(certificates[1]!.trust).toBe(certificates[0]!.trust);
  stop();
  agent.renew();
  await until(() => own.certificate !== certificates[1], "one more certificate");
  expect(certificates.length).toBe(2);
  own.close();
});

test("a node that is removed is told of once, and trusted no longer", async () => {
  const agent = await agentOfOne();
  const own = await ProcessCredentials.begin(agent, WHO);
  const told: string[][] = [];
  own.listen({ onRevoked: (nodes) => void told.push([...nodes]) });
  const { trust } = await own.ready();
  const node = "b".repeat(32);
  expect(trust.isRevoked(node)).toBe(false);
  agent.revoked.push(node);
  for (let round = 0; round < 2; round++) {
    const before = own.certificate;
    agent.renew();
    await until(() => own.certificate !== before, "the next certificate");
  }
  expect([told, trust.isRevoked(node)]).toEqual([[[node]], true]);
  own.close();
});

test("a process follows the list of roots, and is told of the nodes that it had accepted from a demoted one", async () => {
  const cluster = await FakeCluster.create();
  const agent = await cluster.node("one");
  const { roots } = createTrust(cluster.authority.certificatePem);
  const owner = await promote(roots, cluster.authority);
  const kept = await admit(owner, "kept", Date.now());
  const unknown = await admit(owner, "unknown", Date.now());
  agent.roots = roots.encode();
  const own = await ProcessCredentials.begin(agent, WHO);
  const told: string[][] = [];
  own.listen({ onRevoked: (nodes) => void told.push([...nodes]) });
  const { trust } = await own.ready();
  const verify = ({ certificate }: NodeIdentity) => verifyNode(certificate.der, trust, Date.now(), "it").name;
  expect([kept, unknown].map(verify)).toEqual(["kept", "unknown"]);
  demote(roots, cluster.authority, owner, [kept], Date.now());
  agent.roots = roots.encode();
  agent.renew();
  await until(() => told.length > 0, "the demotion");
  expect([told, verify(kept)]).toEqual([[[unknown.nodeId]], "kept"]);
  expect(() => verify(unknown)).toThrow("was demoted");
  own.close();
});

test("another cluster's authority brings another trust", async () => {
  const agent = await agentOfOne();
  const other = await agentOfOne();
  const own = await ProcessCredentials.begin(agent, WHO);
  const before = await own.ready();
  const { credentials } = other;
  agent.credentials = (request) => credentials.call(other, request);
  for (const stream of [...agent.streams]) stream.fail();
  await until(() => own.certificate !== before, "the other cluster's certificate");
  expect(own.certificate!.trust).not.toBe(before.trust);
  expect(own.certificate!.trust.clusterId).toBe(other.identity!.clusterId);
  own.close();
});

test("a certificate for another key, or of somebody else, is not taken", async () => {
  const agent = await agentOfOne();
  const genuine = agent.credentials.bind(agent);
  const foreign = await ProcessCredentials.begin(agent, WHO);
  const { credentials: { key } } = await foreign.ready();
  agent.credentials = (request) => genuine({ ...request, publicKey: key.publicKey });
  const own = await ProcessCredentials.begin(agent, WHO);
  const error = await rejection(own.ready());
  expect(error.message).toContain("it is not for this instance's key");
  expect(own.certificate).toBeUndefined();
  for (const credentials of [own, foreign]) credentials.close();
});

test("what the agent has against the process is told at once, and taken back when it has nothing any more", async () => {
  const agent = await agentOfOne();
  const genuine = agent.credentials.bind(agent);
  agent.credentials = () => {
    throw new CellError("PERMISSION_DENIED", "process 7 does not serve hello@2");
  };
  const own = await ProcessCredentials.begin(agent, WHO);
  expect(await rejection(own.ready())).toMatchObject({
    code: "PERMISSION_DENIED",
    message: "asking the node agent for a certificate of this process: process 7 does not serve hello@2",
    data: { started: false },
  });
  agent.credentials = genuine;
  await until(() => own.certificate, "a certificate");
  await own.ready();
  own.close();
});

test("credentials are shared by all that hold them, and end with the last", async () => {
  const agent = await agentOfOne();
  const holds = [holdCredentials(agent, WHO), holdCredentials(agent, WHO)];
  const [one, two] = await Promise.all(holds.map(({ credentials }) => credentials));
  expect(one).toBe(two!);
  await one!.ready();
  holds[0]!.release();
  holds[0]!.release();
  expect(agent.streams.size).toBe(1);
  holds[1]!.release();
  await until(() => agent.streams.size === 0, "the stream to be given back");
  const again = holdCredentials(agent, WHO);
  expect(await again.credentials).not.toBe(one!);
  again.release();
});
