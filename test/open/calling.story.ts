import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../lib/base/mod.ts";
import type { CheckReport } from "../../lib/project/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { deployDht, publishExchange, untilHosts, writeExchange } from "./calling_fixture.ts";

const HANDLERS = `export const onPaid = method({ on: "paid" }, (): void => {});
export const purge = method({ cron: "0 3 1 1 *" }, (): void => {});`;
const VOUCH_LINE = /cell (registry vouch exchange ed25519:\w{64}) --for 1y/;

test("a stranger without a cluster calls an author's service by name", async () => {
  await using machines = TestCluster.ofHomes({ alice: {}, bob: {} });
  const [alice, bob] = machines.nodes as [ClusterNode, ClusterNode];
  await Promise.all([alice.up(), bob.up()]);
  const refusal = async (name: string): Promise<string> => (await bob.cell(["call", name, "who"])).stderr;
  const port = await deployDht(alice);
  const folder = writeExchange(alice, HANDLERS);
  const { stderr } = await alice.ok(["deploy", folder, "--min", "0"]);
  expect(stderr).toContain("offered to nobody yet");
  const key = await publishExchange(alice, folder);

  expect(await refusal("alice/exchange")).toContain("cell registry trust alice KEY");
  expect(await refusal(`${key}/exchange`)).toContain("no dht runs on this machine");
  await deployDht(bob, `127.0.0.1:${port}`);
  await bob.ok(["registry", "trust", "alice", key]);
  await untilHosts(bob, 1);
  expect(await refusal("alice/other")).toContain("has no open release");
  expect(await bob.call<number>("alice/exchange", "price", "BTC")).toBe(3);
  for (const handler of ["onPaid", "purge"]) {
    expect((await bob.cell(["call", "alice/exchange", handler])).stderr).toContain("no method");
  }
  expect(await bob.call<string>(`${key}/exchange`, "who")).toBe('{"service":"*@*"}');
  expect((await bob.ok(["call", "alice/exchange", "ticks"])).stdout).toBe("1\n2\n");
  expect((await bob.ok(["describe", "alice/exchange"])).stdout).toContain("price(coin: string)");

  // Imports have the signed types, and a package keeps the key when the nickname is gone.
  const imported = 'import { price } from "cell:alice/exchange";\n';
  const ask = bob.write("ask.ts", `${imported}console.log(String(await price("ETH")));\n`);
  expect((await bob.ok(["run", ask])).stdout).toBe("3\n");
  const wrong = bob.write("wrong.ts", `${imported}await price(1);\n`);
  const { problems } = JSON.parse((await bob.cell(["check", ask, wrong, "--json"])).stdout) as CheckReport;
  expect(problems).toMatchObject([{ line: 2, message: expect.stringContaining("not assignable") }]);
  await bob.deploy("trader", `${imported}export const quote = (): Promise<number> => price("DOGE");\n`);
  await bob.ok(["registry", "trust", "alice", "--remove"]);
  expect(await bob.call<number>("trader", "quote")).toBe(4);
  await bob.ok(["registry", "trust", "alice", key]);

  // A sandbox without a network gets no lookup from the agent.
  bob.write("shut/cell.toml", '[cell.capsid]\nnetwork = "none"\n');
  const asking = `import { connect } from "cell";
export const ask = async (): Promise<string> =>
  String(await (await connect("nucleus")).call("resolveOpen", ["alice/exchange", false]).catch(String));`;
  await bob.ok(["deploy", bob.write("shut/shut.ts", asking)]);
  expect(await bob.call<string>("shut", "ask")).toContain("sandbox has no network");

  // Published code names the author by key.
  const published = (author: string): string[] => {
    const source =
      `import { price } from "cell:${author}/exchange";\nexport const quote = (): Promise<number> => price("X");`;
    return ["registry", "publish", bob.write("desk/desk.ts", source)];
  };
  expect((await bob.cell(published("alice"))).stderr).toContain('write "cell:ed25519:KEY/exchange"');
  await bob.ok(published(key));
  await bob.ok(["registry", "install", "self/desk"]);
  expect(await bob.call<number>("desk", "quote")).toBe(1);

  // A lookup would carry the name out of a sandbox without a network.
  if (!lacksLevel("bubblewrap")) {
    bob.write("boxed/cell.toml", '[cell.capsid]\nnetwork = "none"\n');
    bob.write("boxed/index.ts", `${imported}export const quote = (): Promise<number> => price("BTC");\n`);
    await bob.ok(["deploy", "boxed"]);
    expect((await bob.cell(["call", "boxed", "quote"])).stderr).toContain('network = "none"');
  }

  // The port comes back after a reboot, and stops offering with the last vouch.
  const isHosting = (): boolean => alice.pids().some((pid) => commandOf(pid).includes("__host"));
  await alice.ok(["down"]);
  expect(isHosting()).toBe(false);
  await alice.up();
  await untilHosts(bob, 1);
  expect(await bob.call<number>("trader", "quote")).toBe(4);
  expect(isHosting()).toBe(true);
  await alice.ok([...VOUCH_LINE.exec(stderr)![1]!.split(" "), "--for", "0"]);
  const offered = (): string[] => JSON.parse(readFileSync(join(alice.home, "run/open-port.status"), "utf8")).names;
  await until(() => offered().length === 0, "the offer to end");
  await until(async () => (await refusal("alice/exchange")).includes("expired or was taken back"), "the vouch to end");
});

/** Empty for a process that has just ended. */
function commandOf(pid: number): string {
  return orElse(() => readFileSync(`/proc/${pid}/cmdline`, "utf8"), "");
}
