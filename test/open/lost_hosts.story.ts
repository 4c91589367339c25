/** Hosts that are slow, lose power or belong to others, and what callers and owners are told. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { type ClusterNode, Lan, TestCluster, until, whyNoLan } from "../harness/mod.ts";
import { deployDht, publishExchange, untilHosts, writeExchange } from "./calling_fixture.ts";

const METHODS = `export const large = (): string => "x".repeat(40_000);
export const wait = method({ idempotent: true }, async (mark: string): Promise<string> => {
  console.log(mark);
  if (process.env.HANGS) await new Promise(() => {});
  return mark;
});`;

describe.skipIf(whyNoLan() !== undefined)("four homes on one LAN", () => {
  let lan: Lan;
  let homes: TestCluster;
  let alice: ClusterNode, bob: ClusterNode, carol: ClusterNode, mallory: ClusterNode;
  let bootstrap: string;
  let key: string;
  let vouch: string[];
  const health = async (node: ClusterNode): Promise<string> => (await node.cell(["health", "--json"])).stdout;

  /** Cuts carol's cable while her instance works on a call of bob. */
  const callThroughLoss = async (mark: string, beforeLoss?: () => Promise<unknown>) => {
    const call = bob.cell(["call", "alice/exchange", "wait", mark]);
    await until(async () => (await carol.cell(["logs", "exchange"])).stdout.includes(mark), "the call to arrive");
    await beforeLoss?.();
    lan.disconnect(2);
    const result = await call;
    lan.connect(2);
    return result;
  };

  beforeAll(async () => {
    const names = ["alice", "bob", "carol", "mallory"];
    lan = new Lan(names.length);
    homes = TestCluster.ofHomes(Object.fromEntries(names.map((name, at) => [name, { host: lan.hosts[at]! }])));
    [alice, bob, carol, mallory] = homes.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
    await Promise.all(homes.nodes.map((node) => node.up()));
  });
  afterAll(async () => {
    await homes[Symbol.asyncDispose]();
    lan[Symbol.dispose]();
  });

  test("publish, deploy and health say that a lone DHT has stored nothing", async () => {
    bootstrap = `${lan.hosts[0]!.address}:${await deployDht(alice)}`;
    const folder = writeExchange(alice, METHODS);
    const { stdout, stderr } = await alice.ok(["registry", "publish", folder, "--open", "--json"]);
    key = (JSON.parse(stdout) as { authority: string }).authority;
    expect(stderr).toContain("knows no other node");
    expect((await alice.ok(["deploy", folder])).stderr).toContain("knows no other node");
    await until(async () => (await health(alice)).includes("knows no other node"), "the finding");
    expect((await alice.ok(["logs", "nucleus"])).stdout).not.toContain("announced in the DHT");
    await alice.ok(["stop", "exchange"]);

    bob.write("shop/cell.toml", '[cell]\npublic = true\n[cell.access]\nallow = ["*@*"]\n');
    bob.write("shop/shop.ts", "export const ping = (): void => {};");
    await bob.ok(["deploy", "shop"]);
    expect(await health(bob)).toContain("public = true has no effect");
    await bob.ok(["rm", "shop"]);
  });

  test("a seed that does not answer is named, and the key is not doubted", async () => {
    await deployDht(bob, bootstrap);
    await bob.ok(["registry", "trust", "alice", key]);
    await until(async () => (await alice.ok(["logs", "nucleus"])).stdout.includes("announced in the DHT"), "the seed");
    using _wall = lan.dropping(0, "iifname eth0 meta l4proto tcp");
    const { stderr } = await bob.cell(["call", "alice/exchange", "who"]);
    expect(stderr).toContain(`peer ${lan.hosts[0]!.address}`);
    expect(stderr).not.toContain("Check the key");
  });

  test("a vouch does not put a service under another author's key", async () => {
    await Promise.all([deployDht(carol, bootstrap), deployDht(mallory, bootstrap)]);
    await carol.ok(["registry", "trust", "alice", key]);
    const { stderr } = await carol.ok(["deploy", writeExchange(carol, METHODS), "--env", "HANGS=1"]);
    vouch = /cell (registry vouch exchange \S+ --for 1y)/.exec(stderr)![1]!.split(" ");
    expect(await health(carol)).toContain("open-not-offered");
    await alice.ok(vouch);
    await untilHosts(bob, 1);

    const copy = await publishExchange(mallory, writeExchange(mallory, METHODS));
    await mallory.ok(vouch);
    await carol.ok(["registry", "trust", "mallory", copy]);
    await until(async () => (await carol.cell(["describe", "mallory/exchange"])).exit === 0, "mallory's history");
    // A new agent chooses its offers from both histories at once.
    await carol.ok(["restart", "nucleus"]);
    await untilHosts(bob, 1);
    expect((await carol.cell(["call", "mallory/exchange", "who"])).stderr).toContain("no host has announced it");
  });

  test("a host with a slow method and a slow link is kept", async () => {
    await bob.ok(["call", "alice/exchange", "burn", "4000"]);
    lan.throttle(2, "48kbit");
    expect(await bob.call<string>("alice/exchange", "large")).toHaveLength(40_000);
    lan.throttle(2, "100mbit");
  });

  test("a call fails when its only host loses power, and names that host", async () => {
    const { exit, stderr } = await callThroughLoss("first");
    expect(exit).not.toBe(0);
    expect(stderr).toContain(lan.hosts[2]!.address);
    expect(stderr).toContain("for 1750 ms");
  });

  test("an idempotent call goes on at another host", async () => {
    await untilHosts(bob, 1);
    await alice.ok(["deploy", writeExchange(alice, METHODS)]);
    await untilHosts(bob, 2);
    const wall = lan.dropping(0, `ip saddr ${lan.hosts[1]!.address} meta l4proto tcp`);
    expect(await callThroughLoss("second", async () => wall[Symbol.dispose]())).toMatchObject({ exit: 0 });
  });
});
