import { afterEach, beforeEach, expect, test } from "bun:test";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../test/harness/until.ts";
import { AGENT_SCHEMA } from "../../service/agent_api/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { issuerOf, keyPairOfSeed, loadIdentity, privateKeyPem } from "../../net/identity/mod.ts";
import { createServer, type Handler } from "../../rpc/mod.ts";
import { Cluster } from "../lifecycle/cluster.ts";
import { AuthorityService } from "./mod.ts";

const SEED = new Uint8Array(32).fill(7);

const saved = process.env["CELL_HOME"];
let folder: string;
let clusters: Cluster[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "cell-test-"));
  process.env["CELL_HOME"] = join(folder, "home");
  clusters = [];
});

afterEach(async () => {
  await Promise.all(clusters.map((cluster) => cluster.pause()));
  if (saved === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = saved;
  rmSync(folder, { recursive: true, force: true });
});

/** An agent in this process, with the keys that a node of this name had before. */
function agent(name: string, managers = ["*"], keys = join(folder, name)) {
  mkdirSync(keys, { recursive: true, mode: 0o700 });
  const lines: string[] = [];
  const ports = { port: 0, gossipPort: 0, multicastPort: 9042 };
  const network = { host: "127.0.0.1", seeds: [], isMulticast: false, managers, ...ports };
  const place = { id: name, region: "r", zone: "z", weight: 1, labels: {}, capacity: 1, heartbeatMs: 1000 };
  const cluster = new Cluster({
    keys,
    settings: { ...place, caps: {}, network: { ...network, preset: "lan" } },
    version: "1.2.3",
    node: {
      startsHere: () => false,
      schemaOf: () => Promise.resolve(undefined),
      conditions: () => new Map(),
      acceptAgent: (link) =>
        createServer({ schema: AGENT_SCHEMA, instance: "nucleus", handlers: handlersOf(service) }).accept(link),
    },
    tell: () => {},
    log: (line) => lines.push(line),
  });
  const service = new AuthorityService(cluster);
  clusters.push(cluster);
  return Object.assign(service, {
    name,
    cluster,
    keys,
    lines,
    root: () => issuerOf(cluster.network!.identity.certificate),
    authorityNames: async () => (await service.holders()).map(({ name }) => name.replace(/-\w{8}$/, "")).join(),
    living: async () =>
      (await cluster.overview.members()).filter(({ state }) => state === "alive").map(({ name }) => name),
  });
}

type Agent = ReturnType<typeof agent>;

function handlersOf(self: AuthorityService): Record<string, Handler> {
  const methods = self as unknown as Record<string, Handler["fn"] | undefined>;
  return Object.fromEntries(
    Object.keys(AGENT_SCHEMA.methods).map((name) => [name, { fn: methods[name] ?? String, self }]),
  );
}

async function met(...agents: Agent[]): Promise<void> {
  for (const one of agents) {
    const isComplete = async () => new Set(await one.living()).isSupersetOf(new Set(agents.map(({ name }) => name)));
    await until(isComplete, () => `${one.name} to know all others:\n${one.lines.join("\n")}`);
  }
}

async function admitted(by: Agent, one: Agent): Promise<Agent> {
  await one.cluster.join((await by.createToken({})).token, undefined);
  await met(by, one);
  return one;
}

async function agreeOn(names: string, ...agents: Agent[]): Promise<void> {
  for (const one of agents) {
    await until(async () => await one.authorityNames() === names, `${one.name} to know ${names}`);
  }
}

/** Starts a node again that was switched off, and tells it where `other` is: ports of tests do not last. */
async function restarted({ name }: Agent, other: Agent): Promise<Agent> {
  const { gossipPort, nodePort } = other.cluster.network!;
  const again = agent(name);
  const path = join(again.keys, "cluster.json");
  const memory = await Bun.file(path).json();
  writeFileSync(path, JSON.stringify({ ...memory, contacts: [`127.0.0.1:${gossipPort}/${nodePort}`] }));
  await again.cluster.begin();
  return again;
}

/** ann has founded the cluster and promoted bob; cid is a member. */
async function three(): Promise<[Agent, Agent, Agent]> {
  const ann = agent("ann");
  const bob = await admitted(ann, agent("bob"));
  const cid = await admitted(ann, agent("cid"));
  await met(ann, bob, cid);
  await ann.promote("bob");
  await agreeOn("ann,bob", bob, cid);
  return [ann, bob, cid];
}

test("each private key is on one node only, closed to others, and a recovery key that was used is on none", async () => {
  const [ann, bob, cid] = await three();
  await ann.addRecoveryKey(keyPairOfSeed(SEED).publicKey);
  await agreeOn("ann,bob,recovery", bob, cid);
  await bob.removeWithKey("cid", SEED);
  const files = [ann, bob, cid].flatMap(({ name, keys }) =>
    readdirSync(keys).sort().map((file) => ({ file: `${name}/${file}`, bytes: readFileSync(join(keys, file)) }))
  );
  const found = files.flatMap(({ file, bytes }) =>
    [...`${bytes}`.matchAll(/BEGIN PRIVATE KEY-+\s+(\S+)/g)].map(([, key]) => ({ file, key: key! }))
  );
  // A node that joins keeps the keys of its own earlier cluster in identity-ID.pem.
  expect(found.map(({ file }) => file).filter((file) => !file.includes("identity-")))
    .toEqual(["ann/identity.pem", "ann/identity.pem", "bob/holder.pem", "bob/identity.pem", "cid/identity.pem"]);
  expect(new Set(found.map(({ key }) => key)).size).toBe(found.length);
  for (const { file, key } of found) {
    expect(statSync(join(folder, file)).mode & 0o777, file).toBe(0o600);
    expect(privateKeyPem(keyPairOfSeed(SEED))).not.toContain(key);
  }
  for (const { file, bytes } of files) {
    for (const form of [SEED, SEED.toHex(), SEED.toBase64()]) expect(bytes.includes(form), file).toBe(false);
  }
  // The records of public services are signed with this key.
  expect([ann, bob].map(({ keys }) => loadIdentity(keys)!.authority !== undefined)).toEqual([true, false]);
});

test("a demoted authority loses its key and its tokens, and its members stay with new certificates", async () => {
  const [ann, bob, cid] = await three();
  const dan = await admitted(bob, agent("dan"));
  await met(ann, dan);
  const { token } = await bob.createToken({});
  expect(dan.root()).not.toBe(ann.root());
  await cid.demote("bob");
  await until(() => dan.root() === ann.root(), "dan to be certified anew");
  await agreeOn("ann", bob, cid, dan);
  expect([existsSync(join(bob.keys, "holder.pem")), await bob.tokens()]).toEqual([false, []]);
  await expect(agent("eve").cluster.join(token, undefined)).rejects.toThrow("does not hold the authority's key");
  await met(ann, bob, cid, dan);
  await expect(ann.demote("ann")).rejects.toThrow("it is the only authority");
  expect(await ann.promote("bob")).toMatchObject({ isNew: true, holder: { name: "bob", promotedBy: "ann" } });
});

test("more than half of the authorities demote the founder, each on its own node", async () => {
  const [ann, bob, cid] = await three();
  await expect(bob.demote("ann")).rejects.toThrow("The others are too few");
  await bob.promote("cid");
  await expect(cid.demote("bob")).rejects.toThrow("has 1 (cid). Within a day, run cell members demote bob on ann.");
  await until(async () => (await cid.holders())[0]!.votes.join() === "bob", "bob's vote");
  expect(await cid.demote("ann")).toMatchObject({ holder: { name: "ann" }, promoted: ["bob", "cid"] });
  await agreeOn("bob,cid", ann, bob, cid);
  expect(await ann.createToken({})).toMatchObject({ holder: expect.stringMatching(/bob|cid/) });
  const { cluster } = await ann.cluster.overview.status();
  for (const one of [ann, bob, cid]) await until(() => one.root() !== cluster, `${one.name} to be certified anew`);
});

test("a node that was off through a promotion, a removal and the founder's demotion catches up", async () => {
  const ann = agent("ann");
  const bob = agent("bob");
  const cid = agent("cid");
  const dan = agent("dan");
  for (const one of [bob, cid, dan]) await admitted(ann, one);
  await met(ann, bob, cid, dan);
  await cid.cluster.end();
  await until(async () => !(await ann.living()).includes("cid"), "cid's goodbye");
  const { id: removed } = await ann.removeMember("dan");
  await until(() => bob.cluster.network!.revoked().includes(removed), "bob to hear of the removal");
  await ann.promote("bob");
  await ann.demote("ann");
  await agreeOn("bob", bob);
  await ann.cluster.end();
  const { key } = (await bob.holders())[0]!;
  await until(() => bob.root() === key, "bob to certify itself");
  await bob.cluster.pause();
  const bobAgain = agent("bob");
  await bobAgain.cluster.begin();
  const back = await restarted(cid, bobAgain);
  await met(bobAgain, back);
  await until(() => back.root() === key, "cid to be certified anew");
  await until(() => back.cluster.network!.revoked().includes(removed), "cid to hear of the removal");
});

test("a stolen founder that goes on signing changes nothing, and the nodes that it admitted unseen are refused", async () => {
  const [ann, bob, cid] = await three();
  await ann.addRecoveryKey(keyPairOfSeed(SEED).publicKey);
  await agreeOn("ann,bob,recovery", bob, cid);
  await ann.cluster.pause();
  cpSync(ann.keys, join(folder, "loot"), { recursive: true });
  await expect(bob.removeWithKey("ann", new Uint8Array(32))).rejects.toThrow("is not an authority of cluster");
  await bob.removeWithKey("ann", SEED);
  await agreeOn("bob,recovery", cid);

  const thief = agent("ann", ["*"], join(folder, "loot"));
  const { signedRoots } = await thief.cluster.rootStore();
  const stolen = (await thief.cluster.rootStore()).authorityOf(await thief.cluster.identity())!;
  const [, bobs] = signedRoots.list.authorities();
  const draft = {
    signer: stolen.id,
    target: bobs!,
    atMs: 0,
    authorities: [],
    votes: [],
    cited: [],
    members: new Set([]),
  };
  expect(signedRoots.add(stolen.demote(draft))).toBeUndefined();
  // An accomplice among the members passes on all that the thief signs.
  const network = cid.cluster.network!;
  network.authorities.sync.answer({ digest: "", list: signedRoots.encode() });
  expect(() => network.revoke(stolen.revoke(bob.cluster.network!.identity.nodeId, stolen.id, 0))).toThrow("not signed");
  expect(await cid.authorityNames()).toBe("bob,recovery");
  expect(cid.lines.join("\n")).toContain("which is demoted. They are ignored");
  await met(bob, cid);
});

test("a node that an authority admitted while it was demoted elsewhere is shut out, is told so, and can join again", async () => {
  const [ann, bob, cid] = await three();
  await ann.cluster.pause();
  const dan = await admitted(bob, agent("dan"));
  await met(cid, dan);
  const { nodeId } = dan.cluster.network!.identity;
  // ann signs by what it knew, as on the other side of a partition.
  const { signedRoots } = await ann.cluster.rootStore();
  const founder = (await ann.cluster.identity()).authority!;
  const members = cid.cluster.network!.authorities.memberTags(nodeId);
  const target = signedRoots.list.authorities()[1]!;
  signedRoots.add(
    founder.demote({ signer: founder.id, target, atMs: Date.now(), authorities: [], votes: [], cited: [], members }),
  );
  for (const one of [dan, cid, bob]) {
    one.cluster.network!.authorities.sync.answer({ digest: "", list: signedRoots.encode() });
  }
  expect(await cid.living()).not.toContain("dan");
  expect(dan.cluster.condition.warning).toContain("cell leave, then cell join TOKEN");
  await dan.cluster.leave();
  const annAgain = await restarted(ann, cid);
  await admitted(annAgain, dan);
  await met(cid, dan);
  expect([dan.cluster.network!.identity.nodeId, dan.cluster.condition.warning]).toEqual([nodeId, null]);
});

test("a call is passed on to the authority whose managers allow it, and a node need not let itself be promoted", async () => {
  const ann = agent("ann", []);
  const bob = await admitted(ann, agent("bob", ["ann", "cid"]));
  const cid = await admitted(ann, agent("cid", []));
  await met(ann, bob, cid);
  await expect(cid.createToken({})).rejects.toThrow("Node ann does not have cid among the managers");
  await expect(ann.promote("cid")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  await expect(cid.removeMember("ann")).rejects.toThrow("it is the only authority");
  await ann.promote("bob");
  await agreeOn("ann,bob", cid);
  const { id, holder: authority } = await cid.createToken({});
  expect([authority, (await cid.tokens()).map((token) => token.id)]).toEqual(["bob", [id]]);
  await expect(cid.createToken({ uses: 0 })).rejects.toThrow("expected 1 to");
  await expect(cid.revokeToken("0123")).rejects.toThrow("ann could not be asked");
  await expect(cid.removeMember("ann")).rejects.toThrow("it takes 2 votes of the 2 authorities, and has 0");
  expect((await bob.holders())[0]!.votes).toEqual([]);
  expect(await rejection(cid.demote("bbo"))).toMatchObject({
    code: "NOT_FOUND",
    message: expect.stringContaining("bob"),
  });
});

test("the tokens of a demoted authority do not come back with its next promotion", async () => {
  const ann = agent("ann");
  const bob = await admitted(ann, agent("bob"));
  await met(ann, bob);
  await ann.promote("bob");
  await bob.createToken({});
  await ann.demote("bob");
  await agreeOn("ann", bob);
  await ann.promote("bob");
  expect(await bob.tokens()).toEqual([]);
});

test("a promotion that cannot be stored is no refusal: the key is an authority", async () => {
  const ann = agent("ann");
  await ann.createToken({});
  mkdirSync(join(folder, "ann", `roots-${ann.cluster.network!.identity.clusterId}.bin`));
  const { code, message } = await rejection(ann.addRecoveryKey(keyPairOfSeed(SEED).publicKey));
  expect([code, message]).toEqual(["ABORTED", expect.stringContaining("the authorities have changed")]);
  expect(message).not.toContain("Nothing was changed");
  expect(await ann.holders()).toHaveLength(2);
});

test("a token of another cluster is refused, when a member that calls itself an authority answers with one", async () => {
  const ann = agent("ann");
  const bob = await admitted(ann, agent("bob"));
  const foreign = agent("foreign");
  ann.createToken = () => foreign.createToken({});
  await expect(bob.createToken({})).rejects.toThrow("a token of another cluster");
});

test("a token from before the first promotion still admits, and a later one only at the node that made it", async () => {
  const ann = agent("ann");
  const { token } = await ann.createToken({ uses: 2 });
  const bob = agent("bob");
  const cid = agent("cid");
  await bob.cluster.join(token, undefined);
  await met(ann, bob);
  await ann.promote("bob");
  await cid.cluster.join(token, undefined);
  await agreeOn("ann,bob", cid);
  const elsewhere = ann.cluster.network!.hints[0];
  const later = await bob.createToken({});
  await expect(agent("dan").cluster.join(later.token, elsewhere)).rejects.toThrow("expected node");
});

test("an authority whose node was removed elsewhere is demoted by the authority above it", async () => {
  const [ann, bob, cid] = await three();
  const { own } = ann.cluster.network!.authorities;
  cid.cluster.network!.revoke(own!.revoke(bob.cluster.network!.identity.nodeId, own!.id, Date.now()));
  await agreeOn("ann", ann, cid);
});

test("a damaged list keeps the network off, and says what to do", async () => {
  const [, , cid] = await three();
  await cid.cluster.pause();
  const file = join(cid.keys, readdirSync(cid.keys).find((name) => name.startsWith("roots-"))!);
  writeFileSync(file, (await Bun.file(file).bytes()).slice(0, -1));
  const again = agent("cid");
  await again.cluster.begin();
  expect(again.cluster.condition).toMatchObject({ state: "failed", problem: expect.stringContaining("or remove it") });
});
