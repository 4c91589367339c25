/** `before_release` and `cell exec` for services. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { textIfReadable } from "../../lib/host/sys/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const story = test.skipIf(process.platform !== "linux");
let cluster: TestCluster, ann: ClusterNode, bob: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = cluster.nodes as [ClusterNode, ClusterNode];
  await untilNodeSpecsKnown([ann, bob]);
});
afterAll(() => cluster?.[Symbol.asyncDispose]());

async function deploy(service: "web" | "orders", script: string, ...args: string[]): Promise<string> {
  const table = service === "web" ? "[cell.cluster]\nkeep = 2" : "[cell.data]\ncopies = 2";
  ann.write(`${service}/index.ts`, "export const pid = (): number => process.pid;");
  ann.write(`${service}/cell.toml`, `[cell]\nbefore_release = ["sh", "-c", "${script}"]\n${table}\n`);
  return (await ann.ok(["deploy", service, "--observe", "0s", ...args])).stderr;
}

const runsOf = (service: string): string[] =>
  [ann, bob].map(({ home }) => textIfReadable(join(home, "data", service, "runs")) ?? "");
const status = () => ann.json<OwnedDataStatus & { owner: string }>(["data", "orders", "--json"]);

story("one of two replicas runs before_release", async () => {
  await expect(deploy("web", "echo too early; exit 1")).rejects.toThrow(/undone.*too early/s);
  await deploy("web", "printf a >> runs");
  expect(await deploy("web", "printf b >> runs")).toContain("before_release runs on only one");
  expect(runsOf("web").sort()).toEqual(["", "ab"]);
});

story("exec needs --on where replicas have files of their own", async () => {
  for (const node of ["ann", "bob"]) await ann.ok(["exec", "web", "--on", node, "--", "touch", "file"]);
  const isRefused = () => ann.ok(["exec", "web", "--", "true"]).then(() => false, (error) => /with --on/.test(error));
  await until(isRefused, "the refusal");
});

story(
  "a service that is deployed stopped runs it before its first start, also after a move and a new secret",
  async () => {
    await deploy("orders", "printf a >> runs", "--instances", "0");
    expect(runsOf("orders")).toEqual(["", ""]);
    const { stderr } = await ann.cell(["move", "orders", "ann", "bob"]);
    if (!stderr.includes("has moved")) await ann.ok(["move", "orders", "bob", "ann"]);
    await ann.ok(["secret", "set", "orders", "KEY"], { stdin: "hush" });
    await ann.ok(["restart", "orders"]);
    await until(async () => (await status()).copies?.some(({ state }) => state === "in sync"), "the second copy");
    await until(() => runsOf("orders").join() === "a,a", "the copy");
  },
);

story("the instance with the data outlasts a failure, and the copies get the writes of a success", async () => {
  const pid = await ann.call<number>("orders", "pid");
  await expect(deploy("orders", "printf b >> runs; echo no table; exit 1")).rejects.toThrow(/undone.*no table/s);
  expect(await ann.call<number>("orders", "pid")).toBe(pid);
  await deploy("orders", "printf c >> runs");
  await until(() => runsOf("orders").join() === "abc,abc", "the copy");
});

story("a move ends a command, and runs no before_release", async () => {
  const [from, to] = (await status()).owner === "ann" ? [ann, bob] : [bob, ann];
  const ended = to.ok(["exec", "orders", "--", "sh", "-c", "printf d >> runs; sleep 9999"]).catch(String);
  await until(() => runsOf("orders").includes("abcd"), "the command");
  await ann.ok(["move", "orders", from.name, to.name]);
  expect(await ended).toContain("no longer owns orders");
  await expect(ann.ok(["exec", "orders", "--on", from.name, "--", "true"])).rejects.toThrow("Leave out --on");
});

story("the copies of a stopped service get the writes of a command", async () => {
  await ann.ok(["stop", "orders"]);
  await bob.ok(["exec", "orders", "--", "sh", "-c", "printf e >> runs"]);
  await until(() => runsOf("orders").join() === "abcde,abcde", "the copy");
});

story.each([["plain", ""], ["confined", "[cell.capsid]"]])(
  "the commands of a %s service reach a service on another node, which knows their name",
  async (name, sandbox) => {
    const site = 'export default { fetch: () => new Response("from bob") };';
    bob.write(`${name}-site/index.ts`, site);
    bob.write(`${name}-site/cell.toml`, `[cell.http]\n[cell.access]\nallow = ["${name}"]`);
    await bob.ok(["deploy", `${name}-site`, "--observe", "0s"]);
    await until(async () => (await ann.discover(`${name}-site`))[0], "its instance");
    const address = `\${process.env.${name.toUpperCase()}_SITE_PORT}`;
    ann.write(`${name}/index.ts`, "export const pid = (): number => process.pid;");
    ann.write(
      `${name}/visit.ts`,
      `console.log(await (await fetch(\`http://127.0.0.1:${address}\`)).text()); export {};`,
    );
    ann.write(`${name}/cell.toml`, `[cell]\nuses = ["${name}-site"]\nbefore_release = ["visit.ts"]\n${sandbox}`);
    await ann.ok(["deploy", name, "--observe", "0s"]);
    expect((await ann.ok(["logs", name])).stdout).toContain("from bob");
    expect((await ann.ok(["exec", name, "--", "visit.ts"])).stdout).toBe("from bob\n");
  },
);
