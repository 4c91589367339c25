/** Programs that Cell does not run call an open service. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { bundledForNode } from "../../lib/codegen/node_bundle/mod.ts";
import { stageVariables } from "../../lib/host/home/mod.ts";
import { type ClusterNode, TestCluster } from "../harness/mod.ts";
import { UPGRADED_PROGRAMS } from "../project/clients/upgraded_programs.ts";
import { HELLO, PRINTED } from "../release/fixtures/client_programs.ts";
import { deployDht, publishExchange, untilHosts, writeExchange } from "./calling_fixture.ts";

let homes: TestCluster;
let bob: ClusterNode;
let key: string;

beforeAll(async () => {
  homes = TestCluster.ofHomes({ alice: {}, bob: {} });
  const alice = homes.node("alice");
  bob = homes.node("bob");
  await Promise.all([alice.up(), bob.up()]);
  await deployDht(bob, `127.0.0.1:${await deployDht(alice)}`);
  const folder = writeExchange(alice);
  key = await publishExchange(alice, folder);
  await alice.ok(["deploy", folder]);
  alice.write("hello/cell.toml", '[cell.access]\nallow = ["*@*"]\n');
  alice.write("hello/index.ts", HELLO);
  await publishExchange(alice, "./hello");
  await alice.ok(["deploy", "./hello"]);
  await bob.ok(["registry", "trust", "alice", key]);
  await untilHosts(bob, 1);
});
afterAll(() => homes[Symbol.asyncDispose]());

/** Runs a shell command in bob's folder, as a process of a stage, which must not change an open name. */
async function output(command: string): Promise<string> {
  const env = {
    ...process.env as Record<string, string>,
    CELL_HOME: bob.home,
    ...stageVariables({ name: "trial", shared: [] }),
  };
  const { stdout, stderr } = await bob.cell(["-c", command], { command: ["sh"], env });
  return stdout || stderr;
}

test("cell test calls it, and can still mock it", async () => {
  const file = bob.write(
    "price.test.ts",
    `import { expect, test } from "bun:test";
import { mock } from "cell/test";
import { price } from "cell:alice/exchange";
test("real", async () => expect(await price("BTC")).toBe(3), 60_000);
test("mocked", async () => {
  using _ = mock("alice/exchange", { price: () => 7 });
  expect(await price("BTC")).toBe(7);
});`,
  );
  expect((await bob.ok(["test", file])).stderr).toContain("2 pass");
});

test.skipIf(lacksTools("node"))("the npm client calls and streams, and hears why a name leads nowhere", async () => {
  bob.write("cell.cjs", bundledForNode("sdk/portable/mod.ts"));
  bob.write(
    "main.mjs",
    `import cell from "./cell.cjs";
const exchange = await cell.connect("alice/exchange");
console.log(await exchange.call("price", ["BTC"]), await exchange.call("who", []));
for await (const tick of exchange.stream("ticks", [])) console.log(tick);
for (const name of ["alice/other", "nobody/exchange"]) await cell.connect(name).catch((error) => console.log(error.code));`,
  );
  expect(await output("node main.mjs")).toBe('3 {"service":"*@*"}\n1\n2\nNOT_FOUND\nPERMISSION_DENIED\n');
});

test("a generated client names the author by key", async () => {
  const args = ["generate", "alice/exchange", "-l", "python", "--json"];
  expect(await bob.json(args)).toMatchObject({ service: `${key}/exchange` });
});

for (const { language, tools, client, file, source, command } of UPGRADED_PROGRAMS) {
  test.skipIf(lacksTools(...tools))(`a generated client in ${language} calls it`, async () => {
    await bob.ok(["generate", "alice/hello", "--output", join(language, client)]);
    bob.write(join(language, file), source);
    expect(await output(`cd ${language} && ${command}`)).toBe(PRINTED);
  }, 4 * MINUTE);
}
