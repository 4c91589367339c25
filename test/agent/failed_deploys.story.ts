/** A failed deploy reaches the script that made it and the history, on one node and in the cluster. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { NodeMachine } from "./harness/mod.ts";

const TARGETS: [string, string[]][] = [["node", []], ["kept", ["--keep", "1"]]];

let machine: NodeMachine;

beforeAll(async () => {
  machine = await NodeMachine.up();
});

afterAll(() => machine[Symbol.asyncDispose]());

function deployOf(name: string, script: string, settings = ""): string[] {
  machine.write(`${name}/cell.toml`, `[cell]\ncommand = ["sh", "-c", "${script}"]\n${settings}`);
  return ["deploy", `./${name}`];
}

test.concurrent.each(TARGETS)("a release that crashes after its trial is undone exactly: %s", async (target, flags) => {
  const name = `crashing-${target}`;
  const good = "trap 'touch replaced; exit' TERM; sleep 600 & wait";
  const bad = "until test -e replaced; do sleep 0.1; done; test -e again && sleep 1.5; touch again; exit 1";
  await machine.ok([...deployOf(name, good), ...flags]);
  const { exit, stderr } = await machine.cell(deployOf(name, bad, '[cell.access]\nallow = ["nobody"]'));
  expect([exit, stderr]).toEqual([1, expect.stringContaining("was undone, and release 1 runs again")]);
  expect((await machine.ok([...deployOf(name, good), "--dry-run"])).stderr).toContain("settings already");
});

test.concurrent.each(TARGETS)(
  "a failed migration fails cell wait up, and is in the history: %s",
  async (target, flags) => {
    const name = `migrating-${target}`;
    await machine.ok([...deployOf(name, "exec sleep 600"), ...flags, "--observe", "0"]);
    await machine.ok([...deployOf(name, "exec sleep 600", 'before_release = ["false"]'), "--detach"]);
    expect(await machine.cell(["wait", "up", name])).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("undone"),
    });
    expect((await machine.ok(["history", name])).stdout).toContain("release 2 failed and was undone");
    await machine.ok(deployOf(name, "exec sleep 600"));
    await machine.ok(["wait", "up", name]);
  },
);

test.concurrent.each(TARGETS)(
  "a service that cannot start gets a path without a question: %s",
  async (target, flags) => {
    const name = `reading-${target}`;
    const deploy = (capsid: string): string[] => [
      ...deployOf(name, "cat /etc/shells && exec sleep 600", `[cell.capsid]\n${capsid}`),
      ...flags,
    ];
    const advised = 'read = ["/etc/shells"]';
    expect(await machine.cell(deploy(""))).toMatchObject({ exit: 1, stderr: expect.stringContaining(advised) });
    await machine.ok(deploy(advised));
    expect(await machine.cell(deploy('read = ["/etc"]')))
      .toMatchObject({ exit: 2, stderr: expect.stringContaining("loosens capsid.read") });
  },
);
