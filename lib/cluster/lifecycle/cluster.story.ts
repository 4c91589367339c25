import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomInt } from "node:crypto";
import { until } from "../../../test/harness/until.ts";
import { KIB, MINUTE } from "../../base/mod.ts";
import { type NetworkSettings, nodeIdOfHost } from "../../host/home/mod.ts";
import { initIdentity } from "../../net/identity/mod.ts";
import { dialTls } from "../../net/tls/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { fullDisk } from "../../host/sys/testing/failing_disk.ts";
import { Cluster } from "./cluster.ts";
import { ClusterFile } from "../persistence/cluster_file.ts";
import { AuthorityService } from "../authorities/mod.ts";
import type { LocalNode } from "../peer_api/local_node_interface.ts";

const NETWORK: NetworkSettings = {
  host: "127.0.0.1",
  port: 0,
  gossipPort: 0,
  seeds: [],
  isMulticast: false,
  multicastPort: 9042,
  preset: "local",
  managers: ["*"],
};
const NODE: LocalNode = {
  startsHere: () => false,
  schemaOf: () => Promise.resolve(undefined),
  conditions: () => new Map(),
  acceptAgent: () => {},
};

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

function remove({ cluster }: { cluster: Cluster }, which: string) {
  return new AuthorityService(cluster).removeMember(which);
}

/** A node of this name in this process, with what it told its processes and its log. */
function node(name: string, network: Partial<NetworkSettings> = {}, id = name) {
  const keys = join(folder, name);
  mkdirSync(keys, { recursive: true, mode: 0o700 });
  const told: boolean[] = [];
  const lines: string[] = [];
  const cluster = new Cluster({
    keys,
    settings: {
      id,
      region: "r",
      zone: "z",
      weight: 1,
      labels: {},
      capacity: 1,
      caps: {},
      heartbeatMs: 1000,
      network: { ...NETWORK, ...network },
    },
    version: "1.2.3",
    node: NODE,
    tell: (isOnline) => told.push(isOnline),
    log: (line) => lines.push(line),
  });
  clusters.push(cluster);
  const names = async () => (await cluster.overview.members()).map((member) => `${member.name} ${member.state}`);
  return { cluster, keys, told, lines, names };
}

type Node = ReturnType<typeof node>;

/** Resolves when each of the two knows the other: one that knows nobody has nobody to say goodbye to. */
async function bothAlive(...nodes: Pick<Node, "names">[]): Promise<void> {
  const isComplete = async ({ names }: Pick<Node, "names">) => (await names()).join() === "one alive,two alive";
  for (const one of nodes) await until(() => isComplete(one), "both to know each other");
}

/** One of those that no system gives out by itself: nobody takes it who has not asked for it. */
function anyPort(): number {
  return randomInt(20_000, 30_000);
}

/** A UDP port of this machine that somebody has. */
async function takenPort() {
  for (;;) {
    const port = anyPort();
    const socket = await Bun.udpSocket({ hostname: "127.0.0.1", port }).catch(() => undefined);
    if (socket !== undefined) return { port, socket };
  }
}

test("a token request that is refused opens no port and turns no network on", async () => {
  const { cluster, told } = node("one");
  await expect(cluster.createToken({ uses: 0 })).rejects.toThrow("expected 1 to");
  await expect(cluster.createToken({ ttlMs: 1 })).rejects.toThrow("from 1 s to 30 days");
  expect([cluster.network, told]).toEqual([undefined, []]);
});

test("for who is no member no more is held than joining takes: hundreds may come at once, and say nothing else", async () => {
  const { cluster } = node("one");
  await cluster.createToken({});
  const { nodePort, identity: { trust } } = cluster.network!;
  const joiner = createClient(await dialTls({ host: "127.0.0.1", port: nodePort, trust }));
  try {
    const { messageBytesMax, connectionCallsMax } = await joiner.hello();
    expect(messageBytesMax).toBeLessThanOrEqual(16 * KIB);
    expect(connectionCallsMax).toBeLessThanOrEqual(4);
  } finally {
    await joiner.close();
  }
});

test("a machine joins, leaves and comes back; what is remembered is of the cluster that it is in", async () => {
  const one = node("one");
  const two = node("two");
  const { token } = await one.cluster.createToken({});
  await two.cluster.join(token, undefined);
  await bothAlive(one, two);
  const { cluster } = await one.cluster.overview.status();
  expect(JSON.parse(readFileSync(join(two.keys, "cluster.json"), "utf8"))).toMatchObject({ cluster, network: true });
  await two.cluster.leave();
  await until(async () => (await one.names()).join() === "one alive,two left", "the other to hear of it");
  expect(two.told).toEqual([true, false]);
  await two.cluster.join(undefined, undefined);
  await until(async () => (await one.names()).join() === "one alive,two alive", "it to be back");
});

test("a departure is prepared while the network is on, and finished when it is off", async () => {
  const one = node("one");
  const two = node("two");
  const online: boolean[] = [];
  const note = (): void => void online.push(two.cluster.network !== undefined);
  two.cluster.beforeDeparture = () => (note(), { [Symbol.asyncDispose]: () => Promise.try(note) });
  await two.cluster.join((await one.cluster.createToken({})).token, undefined);
  await two.cluster.leave();
  await two.cluster.leave();
  expect(online).toEqual([true, false]);
  await two.cluster.join(undefined, undefined);
  await bothAlive(one, two);
  await remove(one, "two");
  await until(() => online.length === 4, "two to hear of its removal");
  expect(online).toEqual([true, false, true, false]);
});

test("a node says where it is, and which services its cluster has by their names alone", async () => {
  const one = node("one");
  const two = node("two");
  const { token } = await one.cluster.createToken({});
  await two.cluster.join(token, undefined);
  expect(await two.cluster.overview.status()).toMatchObject({ node: "two", region: "r", zone: "z" });
  const offer = {
    service: "pay",
    species: "0123456789abcdef",
    release: 1,
    quicPort: 1,
    tlsPort: 2,
    isRestricted: false,
  };
  for (const instance of ["pay@1", "pay@2"]) two.cluster.network!.advertisements.add({ ...offer, instance });
  await until(() => one.cluster.overview.services().length > 0, "the service to be known elsewhere");
  expect([one.cluster.overview.services(), two.cluster.overview.services()]).toEqual([["pay"], ["pay"]]);
});

test("a join that cannot keep its identity leaves the node what it was, with its network on", async () => {
  const one = node("one");
  const two = node("two");
  const { token } = await one.cluster.createToken({});
  await two.cluster.createToken({});
  const before = await two.cluster.overview.status();
  const identity = join(two.keys, "identity.pem");
  const text = readFileSync(identity, "utf8");
  writeFileSync(identity, "damaged");
  await expect(two.cluster.join(token, undefined)).rejects.toThrow("identity.pem");
  writeFileSync(identity, text);
  const after = await two.cluster.overview.status();
  expect([after.cluster, after.network]).toEqual([before.cluster, true]);
  expect(two.cluster.tokens.open()).toHaveLength(1);
});

test("an agent that ends does not wait for a join that finds nobody, and begins nothing any more", async () => {
  const dialed = Promise.withResolvers<void>();
  using silent = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { open: () => dialed.resolve(), data() {} } });
  const { token } = await node("one").cluster.createToken({});
  const { cluster, told } = node("two");
  const joining = cluster.join(token, `127.0.0.1:${silent.port}`);
  joining.catch(() => {});
  await dialed.promise;
  await cluster.end();
  await expect(joining).rejects.toThrow("the agent is going down");
  await expect(cluster.createToken({})).rejects.toThrow("the agent is going down");
  await cluster.resume();
  expect([cluster.network, told]).toEqual([undefined, []]);
});

test("what was asked for together comes one after the other, and the last one holds", async () => {
  const { cluster, told } = node("one");
  const results = await Promise.allSettled([
    cluster.createToken({}),
    cluster.leave(),
    cluster.createToken({}),
    cluster.leave(),
  ]);
  expect(results.map(({ status }) => status)).toEqual(new Array(4).fill("fulfilled"));
  expect([cluster.network, told]).toEqual([undefined, [true, false, true, false]]);
});

test("a network that cannot be turned on half-way leaves no port open and says which was taken", async () => {
  const taken = await takenPort();
  const { cluster, told } = node("one", { gossipPort: taken.port });
  try {
    await expect(cluster.createToken({})).rejects.toThrow(String(taken.port));
    expect([cluster.network, told]).toEqual([undefined, []]);
    expect(cluster.tokens.open()).toEqual([]);
  } finally {
    taken.socket.close();
  }
  await cluster.createToken({});
});

test("a paused agent whose program goes on has its network again", async () => {
  const { cluster, keys } = node("one");
  // Where it listened last: a port that the system gave it could be somebody else's meanwhile.
  new ClusterFile(join(keys, "cluster.json")).update({ nodePort: anyPort(), gossipPort: anyPort() });
  await cluster.createToken({});
  const port = cluster.network!.nodePort;
  await cluster.pause();
  await expect(cluster.createToken({})).rejects.toThrow("new binary");
  await cluster.resume();
  expect(cluster.network?.nodePort).toBe(port);
});

test("an agent that starts or is being replaced does not say that its network is off", async () => {
  const { cluster } = node("one");
  const refusal = () => Promise.try(() => cluster.networkFor("offering"));
  await expect(refusal()).rejects.toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("starting") });
  await cluster.begin();
  await expect(refusal()).rejects.toThrow("the network of this node is off");
  await cluster.createToken({});
  await cluster.pause();
  await expect(refusal()).rejects.toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("replaced") });
});

test("an agent that starts or is being replaced does not say that no other node has a service", async () => {
  const { cluster } = node("one");
  await expect(cluster.lookup("hello")).rejects.toMatchObject({ code: "UNAVAILABLE", retryable: true });
  await cluster.begin();
  expect(await cluster.lookup("hello")).toEqual([]);
  await cluster.createToken({});
  expect(await cluster.lookup("hello")).toEqual([]);
  const [interrupted] = await Promise.allSettled([cluster.lookup("other"), cluster.pause()]);
  expect(interrupted).toMatchObject({ reason: { code: "UNAVAILABLE", message: expect.stringContaining("replaced") } });
  await expect(cluster.lookup("hello")).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

test("a full disk does not keep an agent that starts from its network", async () => {
  const before = node("one");
  await before.cluster.createToken({});
  await before.cluster.pause();
  const after = node("one");
  using _disk = fullDisk();
  await after.cluster.begin();
  expect([after.cluster.condition.state, after.told]).toEqual(["on", [true]]);
});

test("an address that is none is refused before anybody is asked", async () => {
  const { token } = await node("one").cluster.createToken({});
  await expect(node("two").cluster.join(token, "192.0.2.7")).rejects.toThrow("expected HOST:PORT");
});

test("a removal is on the disk when it is answered, and removing oneself is not leaving", async () => {
  const one = node("one");
  const two = node("two");
  const { token } = await one.cluster.createToken({ uses: 2 });
  await two.cluster.join(token, undefined);
  await until(async () => (await one.names()).length === 2, "the other node");
  const own = (await one.cluster.overview.status()).nodeId;
  for (const self of ["one", own, own.slice(0, 8)]) {
    await expect(remove(one, self)).rejects.toThrow("cell leave");
  }
  const removed = await remove(one, "two");
  expect(one.cluster.network!.revoked()).toEqual([removed.id]);
  const kept = JSON.parse(readFileSync(join(one.keys, "cluster.json"), "utf8")) as { revocations: string };
  expect(kept.revocations).not.toBe("");
});

test("a node that keeps quiet since the agent began is removed by its whole id, which the log has", async () => {
  const before = node("one");
  const two = node("two");
  const { token } = await before.cluster.createToken({});
  await two.cluster.join(token, undefined);
  const { nodeId } = await two.cluster.overview.status();
  expect(before.lines.join("\n")).toContain(`node ${nodeId} (two) joined`);
  await Promise.all([two.cluster.pause(), before.cluster.pause()]);
  const one = node("one");
  await one.cluster.begin();
  await expect(remove(one, "nobody")).rejects.toThrow("removed by its whole id");
  await expect(remove(one, "f".repeat(8))).rejects.toThrow("removed by its whole id");
  expect((await remove(one, nodeId)).id).toBe(nodeId);
  expect(one.cluster.network!.revoked()).toEqual([nodeId]);
});

test("a node that was shut down before the agent began is removed by its name", async () => {
  const before = node("one");
  const two = node("two");
  await two.cluster.join((await before.cluster.createToken({})).token, undefined);
  const { nodeId } = await two.cluster.overview.status();
  await until(async () => (await before.names()).join() === "one alive,two alive", "the arrival");
  await two.cluster.leave();
  await until(async () => (await before.names()).join() === "one alive,two left", "the goodbye");
  await before.cluster.pause();
  const one = node("one");
  await one.cluster.begin();
  expect(await remove(one, "two")).toMatchObject({ id: nodeId, name: "two" });
  expect(one.cluster.network!.revoked()).toEqual([nodeId]);
});

test("an agent without a network says so when it begins, and one whose network cannot be turned on does too", async () => {
  const off = node("one");
  await off.cluster.begin();
  expect(off.told).toEqual([false]);
  const broken = node("two");
  writeFileSync(join(broken.keys, "cluster.json"), "{");
  await broken.cluster.begin();
  expect(broken.told).toEqual([false]);
  expect(broken.lines.join()).toContain("cluster.json");
});

test("a node that has left says so after a restart too, until it is back", async () => {
  const one = node("one");
  expect(one.cluster.condition.state).toBe("starting");
  await one.cluster.begin();
  await one.cluster.leave();
  expect(one.cluster.condition.state).toBe("off");
  await one.cluster.createToken({});
  expect(one.cluster.condition).toEqual({ state: "on", problem: null, warning: null });
  await one.cluster.leave();
  const again = node("one");
  await again.cluster.begin();
  expect(again.cluster.condition.state).toBe("left");
  expect(await again.cluster.overview.status()).toMatchObject({ state: "left", problem: expect.any(String) });
  await again.cluster.join(undefined, undefined);
  expect(again.cluster.condition.state).toBe("on");
});

test("a node that was removed says so after a restart too", async () => {
  const one = node("one");
  const two = node("two");
  await two.cluster.begin();
  const { token } = await one.cluster.createToken({});
  await two.cluster.join(token, undefined);
  await bothAlive(one, two);
  await remove(one, "two");
  await until(() => two.cluster.condition.state === "removed", "it to hear of that");
  const again = node("two");
  await again.cluster.begin();
  expect(again.cluster.condition).toMatchObject({ state: "removed", problem: expect.stringContaining("new token") });
});

test("a network that cannot be turned on again has failed, with the reason, until it can", async () => {
  const one = node("one");
  await one.cluster.createToken({});
  await one.cluster.pause();
  const path = join(one.keys, "cluster.json");
  const text = readFileSync(path, "utf8");
  writeFileSync(path, "{");
  const again = node("one");
  await again.cluster.begin();
  expect(again.cluster.condition).toMatchObject({ state: "failed", problem: expect.stringContaining("cluster.json") });
  writeFileSync(path, text);
  await again.cluster.begin();
  expect(again.cluster.condition).toMatchObject({ state: "on", problem: null });
});

test("a node has the name of node.toml until it is among others, and keeps the one that it has then", async () => {
  const before = node("one");
  const { nodeId } = await before.cluster.overview.status();
  const first = node("one", {}, "uno");
  await first.cluster.createToken({});
  expect(await first.cluster.overview.status()).toMatchObject({ nodeId, node: "uno" });
  expect(first.cluster.condition.warning).toBeNull();
  await first.cluster.pause();
  const renamed = node("one", {}, "eins");
  await renamed.cluster.begin();
  expect(await renamed.names()).toEqual(["uno alive"]);
  expect(renamed.cluster.name).toBe("uno");
  expect(renamed.cluster.condition.warning).toContain("node.toml calls this node eins, and it is uno");
  expect(renamed.lines.join()).toContain("warn: node.toml calls this node eins");
});

test(
  "a node that has left and joins with a token is who it was; one that was removed, or has another name, is not",
  async () => {
    const one = node("one");
    const two = node("two");
    const { token } = await one.cluster.createToken({ uses: 9 });
    await two.cluster.join(token, undefined);
    const { nodeId } = await two.cluster.overview.status();
    await bothAlive(one, two);
    await two.cluster.leave();
    await until(async () => (await one.names()).join() === "one alive,two left", "it to leave");
    await two.cluster.join(token, undefined);
    expect((await two.cluster.overview.status()).nodeId).toBe(nodeId);
    await bothAlive(one, two);
    await two.cluster.leave();
    await until(async () => (await one.names()).join() === "one alive,two left", "it to leave");
    await remove(one, "two");
    await two.cluster.join(token, undefined);
    const after = await two.cluster.overview.status();
    expect(after.nodeId).not.toBe(nodeId);
    await two.cluster.leave();
    const renamed = node("two", {}, "zwei");
    await renamed.cluster.begin();
    await renamed.cluster.join(token, undefined);
    const last = await renamed.cluster.overview.status();
    expect(last.node).toBe("zwei");
    expect(last.nodeId).not.toBe(after.nodeId);
  },
);

test("nodes that are called like their hosts get names of their own, and keep them when they come back", async () => {
  const id = nodeIdOfHost();
  const [one, two, three] = ["one", "two", "three"].map((name) => node(name, {}, id)) as Node[];
  const { token } = await one!.cluster.createToken({ uses: 3 });
  await two!.cluster.join(token, undefined);
  await three!.cluster.join(token, undefined);
  expect([one!, two!, three!].map(({ cluster }) => cluster.name)).toEqual([id, `${id}-2`, `${id}-3`]);
  expect(two!.cluster.condition.warning).toBeNull();
  const { nodeId } = two!.cluster.network!.identity;
  await two!.cluster.leave();
  await two!.cluster.join(token, undefined);
  expect(two!.cluster.network!.identity).toMatchObject({ name: `${id}-2`, nodeId });
});

test("a node that was set up in 1970 lets others in when its clock is right", async () => {
  const one = node("one");
  const { node: made } = await initIdentity(one.keys, "one", 20_000);
  const two = node("two");
  await two.cluster.join((await one.cluster.createToken({})).token, undefined);
  await bothAlive(one, two);
  expect(two.cluster.network!.identity.clusterId).toBe(made.clusterId);
});

test("a node whose network could not be turned on after joining tries again by itself", async () => {
  const taken = await takenPort();
  const one = node("one");
  const two = node("two", { gossipPort: taken.port });
  const { token } = await one.cluster.createToken({});
  await expect(two.cluster.join(token, undefined)).rejects.toThrow("after joining");
  taken.socket.close();
  // It looks sooner when somebody sets the clock.
  const { now } = Date;
  const clock = spyOn(Date, "now").mockImplementation(() => now() + 2 * MINUTE);
  try {
    await until(() => two.cluster.condition.state === "on", "the network to be on");
  } finally {
    clock.mockRestore();
  }
});

test("a name that somebody chose is not taken for a number of another one", async () => {
  const one = node("one");
  const two = node("two", {}, "web-2");
  const { token } = await one.cluster.createToken({ uses: 2 });
  await two.cluster.join(token, undefined);
  await two.cluster.pause();
  const renamed = node("two", {}, "web");
  await renamed.cluster.begin();
  expect(renamed.cluster.condition.warning).toContain("node.toml calls this node web, and it is web-2");
  await renamed.cluster.leave();
  await renamed.cluster.join(token, undefined);
  expect(renamed.cluster.name).toBe("web");
});

test("a first node that lost what it knew of its cluster finds the others again", async () => {
  const one = node("one");
  const two = node("two");
  await two.cluster.join((await one.cluster.createToken({})).token, undefined);
  await bothAlive(one, two);
  await one.cluster.pause();
  rmSync(join(one.keys, "cluster.json"));
  const again = node("one");
  await again.cluster.begin();
  await bothAlive(again, two);
  expect(again.lines.join("\n")).toContain("keys/cluster.json is gone");
});
