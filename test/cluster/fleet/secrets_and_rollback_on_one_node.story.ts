/** A service on one node. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { KeptRelease } from "../../../lib/service/agent_api/mod.ts";
import { ClusterNode } from "../../harness/mod.ts";

const sourceOf = (word: string) =>
  `if (process.env.A !== process.env.B) throw new Error("the login is refused");
export const seen = (): string => ["${word}", process.env.MODE, process.env.A].join();
`;

const node = new ClusterNode("ann");
beforeAll(() => node.up());
afterAll(() => node[Symbol.asyncDispose]());

const seen = () => node.call<string>("app", "seen");
const setBoth = (value: string, ...args: string[]) =>
  node.ok(["secret", "set", "app", "--env-file", "-", ...args], { stdin: `A=${value}\nB=${value}\n` });

test("secrets wait for a first deploy, and outlast one with other variables", async () => {
  await setBoth("Hunter1", "--new");
  await node.deploy("app", sourceOf("v1"), ["--env", "MODE=one"]);
  await node.deploy("app", sourceOf("v2"), ["--env", "MODE=two", "--instances", "2", "--observe", "0"]);
  expect(await seen()).toBe("v2,two,Hunter1");
});

test("a secret with which the service fails is undone", async () => {
  const { exit, stdout } = await node.cell(["secret", "set", "app", "A", "--json"], { stdin: "Hunter2" });
  expect([exit, JSON.parse(stdout).undone.release]).toEqual([1, 3]);
  expect(await seen()).toBe("v2,two,Hunter1");
});

test("a rollback passes over a change of secrets, and keeps them and the number of instances", async () => {
  await setBoth("Hunter2", "--detach");
  expect(await node.json<object>(["rollback", "app", "--json"])).toMatchObject({ release: 5, again: 1, up: 2 });
  expect(await seen()).toBe("v1,one,Hunter2");
  const releases = await node.json<KeptRelease[]>(["rollback", "app", "--list", "--json"]);
  expect(releases.map(({ number, again }) => again ?? number)).toEqual([1, 2, 1]);
  for (const file of ["state.db", "logs/nucleus.log"]) {
    expect(readFileSync(join(node.home, file), "latin1")).not.toContain("Hunter");
  }
});

test("a stopped service stays stopped, and a backup with keys has its secrets and its earlier releases", async () => {
  await node.ok(["stop", "app"]);
  expect((await setBoth("Hunter3")).stderr).toContain("A and B are set; release 6, stopped");
  const file = join(node.folder, "node.backup");
  await node.ok(["backup", file, "--keys"]);
  await using other = new ClusterNode("bob");
  await other.ok(["restore", file]);
  await other.up();
  await other.ok(["rollback", "app", "--to", "2"]);
  await other.ok(["restart", "app"]);
  expect(await other.call<string>("app", "seen")).toBe("v2,two,Hunter3");
});

test("--keep takes variables and secrets along", async () => {
  await node.deploy("app", sourceOf("v3"), ["--keep", "1", "--observe", "0"]);
  expect(await seen()).toBe("v3,one,Hunter3");
});

test.each([
  [["--env-file", "-"], "A=1\nHunter/4==\n", "stdin:2"],
  [["A", "--env-file", "-"], "A=Hunter4", "either"],
  [["--env-file", "absent.env"], "", "absent.env"],
])("cell secret set app %j is refused, and repeats no value", async (args, stdin, message) => {
  const { exit, stderr } = await node.cell(["secret", "set", "app", ...args], { stdin });
  expect([exit, stderr]).toEqual([2, expect.stringContaining(message)]);
  expect(stderr).not.toContain("Hunter");
});

test.each([["local", []], ["kept", ["--keep", "1"]]])(
  "a %s service's required secret is missed",
  async (name, args) => {
    node.write(`${name}/cell.toml`, '[cell]\nsecrets = ["KEY", "MODE"]\n');
    const file = node.write(`${name}/${name}.ts`, sourceOf("v1"));
    await node.ok(["secret", "set", name, "--env-file", "-", "--new"], { stdin: "KEY=1\nMODE=2\n" });
    await node.ok(["deploy", file, "--env", "MODE=plain", ...args]);
    expect((await node.ok(["secret", "rm", name, "MODE", "--yes"])).stderr).not.toContain("is not set");
    const line =
      `${name}: its cell.toml requires the secret KEY, which is not set. Set it: cell secret set ${name} KEY`;
    expect((await node.cell(["secret", "rm", name, "KEY"])).stderr).toContain("add --yes");
    expect((await node.cell(["rm", name])).stderr).toContain("deletes its secrets: KEY");
    expect((await node.ok(["secret", "rm", name, "KEY", "--yes"])).stderr).toContain(line);
    await node.ok(["health"]);
    const { exit, stdout, stderr } = await node.cell(["health", "--all"]);
    expect([exit, stdout + stderr]).toEqual([1, expect.stringContaining(line)]);
    await node.ok(["secret", "set", name, "KEY"], { stdin: "3" });
    expect((await node.cell(["health", "--all", "--json"])).stdout).not.toContain("secret-missing");
  },
);
