import { expect, test } from "bun:test";
import { parsePublicKey } from "../../lib/base/mod.ts";
import type { Stats, Step } from "../../lib/dht/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const statsOf = (node: ClusterNode) => node.json<Stats>(["dht", "stats", "--json"]);

test("a value that one cluster puts is got in another, and the commands do what their help says", async () => {
  await using cluster = TestCluster.ofHomes(3);
  const [ann, bob, guest] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  expect(await ann.cell(["dht", "get", "k"])).toMatchObject({
    exit: 3,
    stderr: expect.stringContaining("cell deploy dht"),
  });
  await Promise.all([ann.start(["dht", "--port", "0"], { env: { CELL_UDP: "uring" } }).serving(), bob.up()]);
  const { key, sockets: [{ listen }] } = await statsOf(ann) as Stats & { sockets: [{ listen: string }] };
  expect((await ann.ok(["dht", "put", "k", "v"])).stderr).toStartWith(
    `stored at 1 node, number 1 of ${key}\nonly this node has it`,
  );
  await bob.ok(["deploy", "dht", "--port", "0", "--bootstrap", listen]);
  const printed = async (node: ClusterNode, ...args: string[]) => (await node.ok(["dht", ...args])).stdout;
  expect(await printed(bob, "get", "k")).toBe("v\n");
  expect(await printed(guest, "get", "k", "--author", key.toUpperCase(), "--bootstrap", listen)).toBe("v\n");

  const watch = bob.start(["dht", "watch", "k", "--interval", "1s"]);
  await watch.until(() => watch.stdout === "1\tv\n", "the first value");
  await ann.ok(["dht", "put", "k", "-", "--cas", "1"], { stdin: "a\x1b\n".repeat(500) });
  expect(await printed(bob, "get", "k", "--raw")).toBe("a\x1b\n".repeat(500));
  await watch.until(() => watch.stdout.includes("\n2\ta"), "the second value");
  expect(watch.stdout).not.toContain("\x1b");

  const hash = (await printed(bob, "put", "--immutable", "Hello World!")).trim();
  expect([hash, await printed(ann, "get", hash)]).toEqual([
    "e5f96f6f38320f0f33959cb4d3d656452117aadb",
    "Hello World!\n",
  ]);
  const team = (await printed(guest, "key", "team.pem")).trim();
  await guest.ok(["dht", "put", "shared", "x", "--key", "team.pem", "--bootstrap", listen]);
  expect(await bob.call<object>("dht", "get", '{"key":"shared"}')).toMatchObject({ value: "x", author: team, seq: 1 });

  const unsalted = ["--plain-salt", "--key", "team.pem", "--bootstrap", listen];
  const { hash: target } = await guest.json<{ hash: string }>(["dht", "put", "bare", ...unsalted, "--json"]);
  expect(target).toBe(Bun.SHA1.hash(parsePublicKey(team), "hex"));
  expect(await printed(bob, "get", "--plain-salt", "--author", team)).toBe("bare\n");
  expect(await printed(bob, "lookup", "--plain-salt", "--author", team)).toContain("yes");
  await guest.ok(["dht", "rm", "", ...unsalted]);
  expect((await bob.cell(["dht", "get", "", "--plain-salt", "--author", team])).exit).toBe(6);

  await bob.ok(["dht", "announce", "photos", "8080"]);
  const before = await statsOf(bob);
  await bob.ok(["restart", "dht"]);
  expect(await statsOf(bob)).toMatchObject({ published: 2, sockets: [{ id: before.sockets[0]!.id }] });
  expect(await printed(ann, "peers", "photos")).toBe("127.0.0.1:8080\n");
  const steps = (await printed(bob, "lookup", hash, "--trace", "--json")).trim().split("\n").map((line) =>
    JSON.parse(line) as Step
  );
  expect(steps.filter(({ kind }) => kind !== "slow").map(({ kind, address }) => `${kind} ${address}`))
    .toEqual([`ask ${listen}`, `answer ${listen}`, `closest ${listen}`]);
  expect(await printed(bob, "stats")).toMatch(/buckets 1\nnodes {5}1\n[^]*hops .*#+ \d+\n[^]*times .*ms/);

  const exits = await Promise.all([
    ["dht", "get", "none"],
    ["dht", "put", "k", "w", "--cas", "1"],
    ["dht", "put", "k", "x".repeat(997), "--single"],
    ["dht", "put", "k"],
    ["dht", "get", "k", "--author", "me"],
    ["dht", "--port", listen.split(":")[1]!, "--name", "second"],
    ["deploy", "consensus", "--public"],
    ["dht", "--bootstrap", listen, "get", "k"],
    ["dht", "announce", "k", "1", "-p", "2"],
    ["dht", "get"],
    ["dht", "put", "", "v"],
  ].map(async (args) => (await ann.cell(args)).exit));
  expect(exits).toEqual([6, 7, 1, 2, 2, 3, 2, 2, 2, 2, 2]);
  await ann.ok(["dht", "rm", "k"]);
  expect((await bob.cell(["dht", "get", "k"])).exit).toBe(6);
  await watch.until(() => watch.stdout.endsWith("\n-\n"), "the watch to go on after the restart");
});

test("the nodes of a cluster find each other, and a restarted node finds its network and keeps its id", async () => {
  await using cluster = await TestCluster.start(2);
  await using outside = TestCluster.ofHomes(1);
  const [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  const stranger = outside.nodes[0]!;
  const first = stranger.start(["dht", "--port", "0"]);
  await Promise.all([
    ann.ok(["deploy", "dht", "--port", "0"]),
    bob.ok(["deploy", "dht", "--port", "0"]),
    first.serving(),
  ]);
  await until(async () => (await statsOf(bob)).nodes === 1, "the two roles to meet");
  await stranger.ok(["dht", "join", (await statsOf(ann)).sockets[0]!.listen]);
  const before = await statsOf(stranger);
  first.signal("SIGTERM");
  expect(await first.exited()).toBe(0);
  await stranger.start(["dht"]).serving();
  await bob.ok(["dht", "put", "k", "v"]);
  expect((await stranger.ok(["dht", "get", "k"])).stdout).toBe("v\n");
  expect(await statsOf(stranger)).toMatchObject({
    key: before.key,
    nodes: 2,
    sockets: [{ id: before.sockets[0]!.id }],
  });
});
