import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import { type ClusterNode, TestCluster } from "../harness/mod.ts";
import { publish, writeService } from "./publish_service_fixture.ts";

const ledgerOf = (...methods: string[]) =>
  methods.map((name) => `export const ${name} = (): string => "${name}";\n`).join("");
const exchangeOf = (method: string, start = "") =>
  `import { ${method} } from "cell:ledger";
${start}
export async function price(): Promise<string> { return await ${method}(); }`;
/** Only installed code has this working folder, so the author can publish it. */
const FAILING_START = `if (process.cwd().includes("/data/")) throw new Error("no start");\n`;

const server = new GitServer();
const mirror = server.create("mirror.git").url;
const machines = TestCluster.ofHomes({ alice: {}, node: {} });
const [alice, node] = machines.nodes as [ClusterNode, ClusterNode];
let authority: string;

async function publishBoth(ledger: string, exchange: string): Promise<void> {
  ({ authority } = await publish(alice, { name: "ledger", source: ledger }, mirror));
  writeService(alice, { name: "exchange", source: exchange, calls: { ledger: authority } });
  await alice.ok(["registry", "install", "--update"], { cwd: join(alice.folder, "exchange") });
  await alice.ok(["registry", "publish", "exchange", "--mirror", mirror]);
}

beforeAll(async () => {
  await Promise.all([alice.up(), node.up()]);
  await publishBoth(ledgerOf("one"), exchangeOf("one"));
  await node.ok(["registry", "trust", "alice", authority, "--mirror", mirror]);
});

afterAll(async () => {
  await machines[Symbol.asyncDispose]();
  await server[Symbol.asyncDispose]();
});

test("install --dry-run in a folder names what it would install, and writes nothing", async () => {
  writeService(node, { name: "report", source: exchangeOf("one"), calls: { ledger: authority } });
  const cwd = join(node.folder, "report");
  const { stdout, stderr } = await node.ok(["registry", "install", "--dry-run", "--json"], { cwd });
  expect(stderr).toContain("ledger 1 of alice would be installed");
  expect(JSON.parse(stdout)).toMatchObject([{ name: "ledger", dryRun: true }]);
  expect(readdirSync(cwd).sort()).toEqual(["cell.toml", "report.ts"]);
});

test("deploy --dry-run names the dependency that it would install, and the types that it writes", async () => {
  const { stderr } = await node.ok(["deploy", "report", "--dry-run"]);
  expect(stderr).toContain("ledger 1 of alice would be installed");
  expect(stderr).toContain("writes the types of ledger to .cell/types");
  expect(existsSync(join(node.folder, "report/cell.lock"))).toBe(false);
  expect((await node.status()).services).toEqual([]);
});

test("an installation warns of a secret that waits for its name", async () => {
  await node.ok(["secret", "set", "exchange", "PW", "--new"], { stdin: "word" });
  const { stderr } = await node.ok(["registry", "install", "exchange"]);
  expect(stderr).toMatch(/^warning: exchange does not get .*cell secret set exchange PW$/m);
});

test("an update rolls a dependency out before the service that calls it", async () => {
  expect(await node.call<string>("exchange", "price")).toBe("one");
  await publishBoth(ledgerOf("one", "two"), exchangeOf("two", 'if (process.cwd().includes("/data/")) await two();'));
  const { stderr } = await node.ok(["registry", "install", "exchange"]);
  expect(stderr).toMatch(/ledger is deployed: [^]*exchange: release \d+ rolls out/);
  expect(await node.call<string>("exchange", "price")).toBe("two");
});

test("a dependency that fails leaves its caller as it is", async () => {
  await publishBoth(FAILING_START + ledgerOf("one", "two", "three"), exchangeOf("three"));
  expect(await node.cell(["registry", "install", "exchange"])).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("Changed: nothing. Not changed: ledger, exchange"),
  });
  expect(await node.call<string>("exchange", "price")).toBe("two");
});

test("a failed update names the dependency that did change, also with --json", async () => {
  await publishBoth(ledgerOf("one", "two", "three"), exchangeOf("three", FAILING_START));
  expect(await node.cell(["registry", "install", "exchange", "--json"])).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("Changed: ledger. Not changed: exchange"),
  });
});
