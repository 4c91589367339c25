/**
 * Author, lender and callers each behind a router that forwards nothing, with one reachable machine and no mirror.
 *
 * @not in CI
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { Lending } from "../../lib/service/agent_api/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { type ClusterNode, Lan, TestCluster, until, whyNoRouter } from "../harness/mod.ts";
import { untilHosts, writeExchange } from "./calling_fixture.ts";

const LEND = ["lend", "alice", "--memory", "512MB", "--cpu", "100%", "--disk", "1GB", "--yes"];
const SEED = "10.42.0.1";
const WAIT_MS = 90_000;
const isSkipped = whyNoRouter() !== undefined || lacksLevel("bubblewrap");

/** Starts a reachable machine, and the others each behind a router. All are in one DHT. */
async function startHomes(lan: Lan, reachable: string, hidden: readonly string[]): Promise<TestCluster> {
  const homes = TestCluster.ofHomes({
    [reachable]: { host: lan.hosts[0]! },
    ...Object.fromEntries(hidden.map((name, at) => [name, { host: lan.behind(at + 1) }])),
  });
  await Promise.all(homes.nodes.map((node) => node.up()));
  await homes.node(reachable).ok(["deploy", "dht"]);
  await Promise.all(hidden.map((name) => homes.node(name).ok(["deploy", "dht", "--bootstrap", `${SEED}:9045`])));
  return homes;
}

async function publish(alice: ClusterNode): Promise<{ key: string; said: string }> {
  const folder = writeExchange(alice);
  const { stdout, stderr } = await alice.ok(["registry", "publish", folder, "--open", "--json"]);
  await alice.ok(["deploy", folder]);
  return { key: (JSON.parse(stdout) as { authority: string }).authority, said: stderr };
}

async function healthOf(node: ClusterNode): Promise<string> {
  const { stdout, stderr } = await node.cell(["health"]);
  return stdout + stderr;
}

async function untilAnswered(caller: ClusterNode): Promise<void> {
  let said = "";
  await until(
    async () => {
      const { stdout, stderr } = await caller.cell(["call", "alice/exchange", "price", "BTC"]);
      said = stderr;
      return stdout === "3\n";
    },
    () => `an answer for ${caller.name}: ${said}`,
    WAIT_MS,
  );
}

describe.skipIf(isSkipped)("one reachable seed", () => {
  let lan: Lan;
  let homes: TestCluster;
  let seed: ClusterNode, alice: ClusterNode, leo: ClusterNode, bob: ClusterNode, erin: ClusterNode;
  let key: string;

  beforeAll(async () => {
    lan = new Lan(5);
    homes = await startHomes(lan, "seed", ["alice", "leo", "bob", "erin"]);
    [seed, alice, leo, bob, erin] = homes.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode, ClusterNode];
  });
  afterAll(async () => {
    await homes[Symbol.asyncDispose]();
    lan[Symbol.dispose]();
  });

  test("without a relay, publish and health name the router and one port", async () => {
    const published = await publish(alice);
    key = published.key;
    for (const said of [published.said, await healthOf(alice)]) {
      expect(said).toContain("behind a router at 10.42.0.2");
      expect(said.match(/port \d+/g)).toEqual(["port 9046"]);
    }
  });

  test("the author calls the own service by its open name", async () => {
    await until(
      async () => (await alice.cell(["call", `${key}/exchange`, "price", "BTC"])).stdout === "3\n",
      "an answer",
    );
  });

  test("a seed that trusts the author relays, and gets the package", async () => {
    appendFileSync(join(seed.home, "node.toml"), "[registry]\nseed = true\n");
    await Promise.all([seed, leo, bob, erin].map((node) => node.ok(["registry", "trust", "alice", key])));
    await until(async () => !(await healthOf(alice)).includes("router"), "alice to find the relay", WAIT_MS);
    await untilAnswered(bob);
    expect((await bob.ok(["discover", "alice/exchange"])).stdout).toContain(`${SEED}:9047/`);
    expect((await seed.ok(["registry", "install", "alice/exchange"])).stdout).toMatch(/from peer \S+:9047\/\w{8}/);
  });

  test("a lender behind a router gets the package, is told of its relay, and becomes a host", async () => {
    const [{ host }] = await leo.json<[Lending]>([...LEND, "--json"]);
    const isTold = async (): Promise<boolean> =>
      (await leo.ok(["lend"])).stderr.includes(`through the relay at ${SEED}`);
    await until(isTold, "leo to find the relay", WAIT_MS);
    await alice.ok(["registry", "vouch", "exchange", host, "--for", "1y"]);
    await untilHosts(bob, 2);
    const hasVouch = async (): Promise<boolean> =>
      (await leo.json<[Lending]>(["lend", "--json"]))[0].services[0]!.isVouched;
    await until(hasVouch, "the vouch to reach leo");
  });

  test("calls go on after the author's machine dies, also a newcomer's", async () => {
    const script = `import { price } from "cell:alice/exchange";
      for (;; await Bun.sleep(100)) console.log(String(await price("DOGE").catch((error) => error.code)));`;
    const running = bob.start(["run", bob.write("loop.ts", script)]);
    await until(() => running.stdout.includes("4"), "an answer");
    lan.disconnect(1);
    await alice.kill();
    const before = running.stdout.length;
    await until(() => running.stdout.slice(before).endsWith("4\n".repeat(20)), "answers without alice", WAIT_MS);
    expect(await bob.call<number>("alice/exchange", "price", "BTC")).toBe(3);
    await untilAnswered(erin);
    expect((await leo.ok(["lend"])).stdout).toContain("running");
  });

  test("the lender returns to a seed that has rebooted", async () => {
    await seed.kill();
    await seed.up();
    await untilAnswered(erin);
    expect((await erin.ok(["discover", "alice/exchange"])).stdout).toContain(`${SEED}:9047/`);
    expect(await healthOf(leo)).not.toContain("router");
  });

  test("the seed's owner turns relaying off, and the lender is told", async () => {
    appendFileSync(join(seed.home, "node.toml"), "relay_rate = false\n");
    await until(async () => (await healthOf(leo)).includes("behind a router"), "leo to lose the relay", WAIT_MS);
    expect((await leo.ok(["lend"])).stderr).toContain("forward TCP port 9046");
  });
});

test.skipIf(isSkipped)("a reachable lender is the first relay of an author behind a router", async () => {
  using lan = new Lan(2);
  await using homes = await startHomes(lan, "leo", ["alice"]);
  const [leo, alice] = homes.nodes as [ClusterNode, ClusterNode];
  await leo.ok(["registry", "trust", "alice", (await publish(alice)).key]);
  await leo.ok(LEND);
  const isLent = async (): Promise<boolean> => {
    const { stdout, stderr } = await leo.ok(["lend"]);
    return stdout.includes("asleep") && stderr.includes("reachable: a peer at 10.42.0.2 has got through");
  };
  await until(isLent, "leo to lend", WAIT_MS);
  await untilAnswered(leo);
  expect(await healthOf(alice)).not.toContain("router");
});
