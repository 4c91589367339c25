/**
 * Seeds, open releases and vouches.
 *
 * @network Building the binaries of older releases downloads their packages.
 * @not in CI
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { authorPath, parseHistory, vouchedHostsOf } from "../../lib/registry/core/mod.ts";
import { testKey } from "../../lib/registry/core/testing/test_author.ts";
import { type ClusterNode, Lan, TestCluster, until, whyNoLan } from "../harness/mod.ts";
import {
  BUILD_MS_MAX,
  RELEASED_COMMITS,
  releasedBinary,
  whyNoReleasedBinary,
} from "../release/fixtures/released_binary.ts";
import { type Published, writeService } from "./publish_service_fixture.ts";

const HOST = testKey("host").publicKey;
/** The first release has no registry. */
const WITH_REGISTRY = RELEASED_COMMITS.slice(1);

async function publish(author: ClusterNode, name: string, price: number, ...options: string[]) {
  writeService(author, { name, source: `export const price = (): number => ${price};` });
  const { stdout, stderr } = await author.ok(["registry", "publish", name, "--json", ...options]);
  return { ...JSON.parse(stdout) as Published, said: stderr };
}

async function hostsAt(node: ClusterNode, authority: string): Promise<string[]> {
  const bytes = await Bun.file(join(node.home, "registry", authorPath(authority))).bytes();
  return vouchedHostsOf(parseHistory(authority, bytes), "exchange", Date.now());
}

describe.skipIf(whyNoLan() !== undefined)("seeds on a LAN, with no address and no mirror", () => {
  let lan: Lan;
  let machines: TestCluster;
  let alice: ClusterNode, bob: ClusterNode, dave: ClusterNode;
  let first: Published, second: Published, secret: Published;
  const seedsOf = async (key: string) => (await dave.cell(["dht", "peers", key])).stdout;
  const BOB = "10.42.0.2:9047";

  beforeAll(async () => {
    lan = new Lan(3);
    const names = ["alice", "bob", "dave"];
    machines = TestCluster.ofHomes(Object.fromEntries(names.map((name, at) => [name, { host: lan.hosts[at]! }])));
    [alice, bob, dave] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode];
    appendFileSync(join(bob.home, "node.toml"), "[registry]\nseed = true\n");
    await Promise.all(machines.nodes.map(async (node) => {
      await node.up();
      await node.ok(["deploy", "dht", "--lan", ...node === dave ? ["--read-only"] : []]);
    }));
  });

  afterAll(async () => {
    await machines[Symbol.asyncDispose]();
    lan[Symbol.dispose]();
  });

  test("an open release is installed from its author's agent, and another release is not", async () => {
    secret = await publish(alice, "ledger", 1);
    first = await publish(alice, "exchange", 42, "--open");
    await until(async () => await seedsOf(first.package) !== "", "alice to seed");
    await bob.ok(["registry", "trust", "alice", first.authority]);
    expect((await bob.ok(["registry", "install", "alice/exchange"])).stdout).toContain("from peer 10.42.0.1:9047");
    expect((await bob.cell(["registry", "install", "alice/ledger"])).stderr).toContain("no mirror and no peer has");
    expect(await seedsOf(secret.package)).toBe("");
  });

  test("a seed follows a vouch and a new release", async () => {
    await until(async () => (await seedsOf(first.package)).includes(BOB), "bob to seed");
    await alice.ok(["registry", "vouch", "exchange", HOST, "--for", "1y"]);
    second = await publish(alice, "exchange", 43, "--open");
    await until(async () => (await seedsOf(second.package)).includes(BOB), "bob to seed the new release");
    expect(await hostsAt(bob, first.authority)).toEqual([expect.any(String), HOST]);
  });

  test("without the author's machine, a newcomer installs and verifies from a seed that has rebooted", async () => {
    await Promise.all([alice.kill(), bob.kill()]);
    await bob.up();
    await dave.ok(["registry", "trust", "alice", first.authority]);
    await until(async () => (await dave.cell(["registry", "install", "alice/exchange"])).exit === 0, "dave to install");
    expect(await dave.call<number>("exchange", "price")).toBe(43);
    expect((await dave.ok(["registry", "verify", "exchange"])).stdout).toContain("same bytes");
    expect((await dave.ok(["logs", "nucleus"])).stdout).not.toContain("seed:");
  });
});

test.skipIf(whyNoReleasedBinary("fdf4ef19") !== undefined)(
  "released versions install from a history with vouches",
  async () => {
    await using machines = TestCluster.ofHomes(
      Object.fromEntries(["alice", ...WITH_REGISTRY].map((name) => [`at-${name}`, {}])),
    );
    const [alice, ...others] = machines.nodes as [ClusterNode, ...ClusterNode[]];
    const mirror = join(alice.folder, "mirror.git");
    await Bun.$`git init -q --bare ${mirror}`;
    const { authority } = await publish(alice, "exchange", 42, "--mirror", mirror);
    expect((await alice.cell(["registry", "vouch", "exchange", HOST, "--for", "1y"])).stderr).toContain(
      "no open release",
    );
    const opened = await publish(alice, "exchange", 42, "--open", "--any-host");
    expect([opened.release, (await publish(alice, "exchange", 42, "--open", "--any-host")).release]).toEqual([2, 2]);
    expect((await publish(alice, "exchange", 43)).said).toContain("exchange 3 is not open");
    await alice.ok(["registry", "vouch", "exchange", HOST, "--for", "1y"]);
    expect(await hostsAt(alice, authority)).toEqual([expect.any(String), HOST]);
    await alice.ok(["registry", "vouch", "exchange", HOST, "--for", "0"]);
    expect(await hostsAt(alice, authority)).toHaveLength(1);
    for (const [index, node] of others.entries()) {
      node.command = [await releasedBinary(WITH_REGISTRY[index]!)];
      await node.up();
      await node.ok(["registry", "trust", "alice", authority, "--mirror", mirror]);
      await node.ok(["registry", "install", "exchange"]);
      expect(await node.call<number>("exchange", "price")).toBe(43);
    }
  },
  BUILD_MS_MAX,
);

test("two signers publish an open release in one round, and vouch with a proposal", async () => {
  await using machines = TestCluster.ofHomes({ alice: {}, bob: {} });
  const [alice, bob] = machines.nodes as [ClusterNode, ClusterNode];
  const mirror = join(alice.folder, "mirror.git");
  await Bun.$`git init -q --bare ${mirror}`;
  const { authority } = await publish(alice, "exchange", 42, "--mirror", mirror);
  const key = (await bob.ok(["registry", "key", "join", authority, "--mirror", mirror])).stdout.trim();
  await alice.ok(["registry", "key", "add", key, "--threshold", "2"]);
  const sign = async (command: string[], file: string) => {
    expect((await alice.cell(["registry", ...command])).stderr).toContain("has 1 of the 2 signatures");
    for (const _ of ["once", "again"]) {
      const sign = ["registry", "key", "sign", join(alice.folder, file)];
      expect(await bob.cell(sign)).toMatchObject({ exit: 2, stderr: expect.stringContaining("may answer for") });
      await bob.ok([...sign, "--yes"]);
    }
  };
  await sign(["publish", "exchange", "--open"], "release-exchange-2.proposal");
  await sign(["vouch", "exchange", HOST, "--for", "30d"], "vouch-exchange.proposal");
  expect(await hostsAt(bob, authority)).toEqual([expect.any(String), HOST]);
});
