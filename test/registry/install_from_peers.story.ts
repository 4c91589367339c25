import { afterAll, beforeAll, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { git, GitServer } from "../../lib/registry/git/testing/mod.ts";
import { type ClusterNode, TestCluster } from "../harness/mod.ts";
import { publish, type Published } from "./publish_service_fixture.ts";

const EXCHANGE = `import { balance } from "cell:ledger";
/** Prices of coins. */
export async function price(coin: string): Promise<number> { return coin === "BTC" ? await balance() + 2 : 0; }`;

// Alice never runs an agent. Pi and laptop are a cluster; the stranger belongs to none.
const server = new GitServer();
const mirror = server.create("mirror.git");
const machines = TestCluster.ofHomes({ alice: {}, pi: {}, laptop: {}, stranger: {} });
const [alice, pi, laptop, stranger] = machines.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
let exchange: Published;

beforeAll(async () => {
  const publishing = async () => {
    const { authority } = await publish(
      alice,
      { name: "ledger", source: "export const balance = () => 40;" },
      mirror.url,
    );
    const calls = { ledger: authority };
    exchange = await publish(alice, { name: "exchange", source: EXCHANGE, calls, hint: mirror.url }, mirror.url);
  };
  await Promise.all([publishing(), pi.up(), laptop.up(), stranger.up()]);
  await laptop.join(await pi.token());
  await machines.untilAgreed([pi, laptop]);
});

afterAll(async () => {
  await machines[Symbol.asyncDispose]();
  await server[Symbol.asyncDispose]();
});

test("a service comes from its git mirror with its dependency, and both sleep", async () => {
  git(mirror.path, "fsck", "--strict");
  await pi.ok(["registry", "trust", "alice", exchange.authority, "--mirror", mirror.url]);
  const { stdout } = await pi.ok(["registry", "install", "exchange"]);
  expect(stdout).toBe(`exchange 1 of alice, from mirror ${mirror.url}; ledger 1 came along\n`);
  const { services } = await pi.status();
  expect(services.map(({ name, state }) => `${name} ${state}`)).toEqual(["exchange idle", "ledger idle"]);
});

test("a service of an author whom only the cluster knows exits with 5 and the command to run", async () => {
  const { exit, stderr } = await laptop.cell(["registry", "install", "exchange"]);
  expect(exit).toBe(5);
  expect(stderr).toContain(`cell registry trust NAME ${exchange.authority}`);
});

test("without its mirror, a service comes from a node of the cluster, answers, and can be verified", async () => {
  rmSync(mirror.path, { recursive: true });
  await laptop.ok(["registry", "trust", "alice", exchange.authority, "--mirror", mirror.url]);
  const verified = await laptop.ok(["registry", "verify", "exchange"]);
  expect(verified.stdout).toBe(`exchange 1: same bytes, ${exchange.package.slice(0, 8)}\n`);
  expect(verified.stderr).toMatch(/^warning: .* To forget it: cell registry trust alice --remove --mirror .*\n$/);
  const { stdout, stderr } = await laptop.ok(["registry", "install", "exchange"]);
  expect(stderr).not.toContain("from mirror");
  expect(stdout).toBe("exchange 1 of alice, from node pi; ledger 1 came along\n");
  expect(await laptop.call<number>("exchange", "price", "BTC")).toBe(42);
});

test("--on installs on another node", async () => {
  await pi.ok(["registry", "install", "ledger", "--as", "spare", "--on", "laptop"]);
  expect((await laptop.status()).services).toContainEqual(expect.objectContaining({ name: "spare", state: "idle" }));
});

test("a stranger finds a holder in the DHT, but only while that serves", async () => {
  const dht = ["deploy", "dht", "--port", "0", "--limits", "none"];
  await pi.ok(dht);
  const { sockets } = await pi.call<{ sockets: { listen: string }[] }>("dht", "stats");
  await stranger.ok([...dht, "--bootstrap", sockets[0]!.listen]);
  await stranger.ok(["registry", "trust", "alice", exchange.authority]);
  expect((await stranger.cell(["registry", "install", "exchange"])).exit).toBe(3);

  const serving = pi.start(["registry", "serve", "--port", "0"]);
  await serving.until(() => serving.stderr.includes("announced in the DHT: 1 author, 2 packages"), "the announcements");
  const address = `127.0.0.1:${/port (\d+)/.exec(serving.stderr)![1]}`;
  expect(await stranger.json<string[]>(["dht", "peers", exchange.package, "--json"])).toEqual([address]);
  const { stdout } = await stranger.ok(["registry", "install", "exchange"]);
  expect(stdout).toBe(`exchange 1 of alice, from peer ${address}; ledger 1 came along\n`);
  expect(await stranger.call<number>("exchange", "price", "BTC")).toBe(42);

  serving.signal("SIGTERM");
  expect(await serving.exited()).toBe(0);
  expect(await pi.call<{ published: number }>("dht", "stats")).toMatchObject({ published: 0 });
});
