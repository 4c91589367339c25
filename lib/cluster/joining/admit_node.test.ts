import { expect, test } from "bun:test";
import { join } from "node:path";
import { createKeyPair, createNodeRequest, NodeIdentity, nodeIdOf, parseToken } from "../../net/identity/mod.ts";
import { type AdmissionContext, admit } from "./admit_node.ts";
import { ClusterFile } from "../persistence/cluster_file.ts";
import { Tokens } from "./tokens.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { createAuthority } from "../../net/identity/authority.ts";

let folder: string;

eachInFolder((path) => void (folder = path));

async function context(overrides: Partial<AdmissionContext> = {}): Promise<AdmissionContext & { secret: Uint8Array }> {
  const authority = await createAuthority(Date.now());
  const tokens = new Tokens(new ClusterFile(join(folder, "cluster.json")), (secret) => secret);
  const { token } = tokens.create({}, { fingerprint: authority.fingerprint, addresses: [] });
  return {
    authority,
    tokens,
    invalidTokens: { add: () => {} },
    secret: parseToken(token).secret,
    isRevoked: () => false,
    ownerOfName: () => undefined,
    gossipKeys: () => new Uint8Array([1, 2, 3]),
    contacts: () => Array.from({ length: 20 }, (_, index) => `192.0.2.${index}:9044`),
    log: () => {},
    ...overrides,
  };
}

test("who shows a token becomes a member under its own key", async () => {
  const open = await context();
  const key = createKeyPair();
  const answer = await admit({ secret: open.secret, request: createNodeRequest(key, "two") }, "192.0.2.9", open);
  const identity = new NodeIdentity(key, answer.certificate, answer.authority);
  expect([identity.name, identity.nodeId]).toEqual(["two", nodeIdOf(key.publicKey)]);
  expect([...answer.gossipKeys]).toEqual([1, 2, 3]);
  expect(answer.contacts).toHaveLength(8);
});

test("a token is used by who comes first", async () => {
  const open = await context();
  const request = () => createNodeRequest(createKeyPair(), "two");
  const both = [
    admit({ secret: open.secret, request: request() }, "a", open),
    admit({ secret: open.secret, request: request() }, "b", open),
  ];
  const outcomes = await Promise.allSettled(both);
  expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
});

test("a name that a living member has is refused, and the token can still be used", async () => {
  const other = "b".repeat(32);
  const open = await context({ ownerOfName: (name) => name === "two" ? other : undefined });
  const asked = (name: string) =>
    admit({ secret: open.secret, request: createNodeRequest(createKeyPair(), name) }, "a", open);
  await expect(asked("two")).rejects.toThrow(
    "node bbbbbbbb has this name. Give this machine another one: id in its node.toml, then cell restart nucleus. " +
      "If this machine replaces that node, run on a member: cell members remove two",
  );
  expect(await asked("two").catch(({ data }) => data)).toEqual({ free: "two-2" });
  await asked("three");
});

test("who guesses a token does not learn which names there are", async () => {
  const open = await context({ ownerOfName: () => "b".repeat(32) });
  const request = createNodeRequest(createKeyPair(), "two");
  await expect(admit({ secret: new Uint8Array(16), request }, "a", open)).rejects.toThrow("does not know it");
});

test("a wrong token is counted, and nothing else of the request is looked at", async () => {
  const counted: string[] = [];
  const open = await context({ invalidTokens: { add: (address) => void counted.push(address) } });
  const request = createNodeRequest(createKeyPair(), "two");
  const noRequest = new Uint8Array(request.length);
  await expect(admit({ secret: new Uint8Array(16), request: noRequest }, "a", open)).rejects.toThrow(
    "does not know it",
  );
  await admit({ secret: open.secret, request }, "a", open);
  expect(counted).toEqual(["a"]);
});

test("a node that was removed does not come back under its key", async () => {
  const key = createKeyPair();
  const open = await context({ isRevoked: (node) => node === nodeIdOf(key.publicKey) });
  const request = createNodeRequest(key, "two");
  await expect(admit({ secret: open.secret, request }, "a", open)).rejects.toThrow("was removed from this cluster");
});

test("what is no request takes no use of a token", async () => {
  const open = await context();
  const request = createNodeRequest(createKeyPair(), "two");
  request[40]! ^= 1;
  await expect(admit({ secret: open.secret, request }, "a", open)).rejects.toThrow("reading a node's request");
  expect(open.tokens.open()).toHaveLength(1);
});
