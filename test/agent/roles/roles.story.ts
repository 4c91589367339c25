import { afterAll, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { processesOf, until } from "../../harness/mod.ts";
import { RoleMachine, RoleProgram } from "./test_role_fixture.ts";

const program = new RoleProgram();
afterAll(() => program[Symbol.dispose]());

interface Place {
  pid: number;
  instance: string;
  word: string;
}

test("a role is deployed, called, imported, watched, stopped and removed like a service", async () => {
  await using machine = new RoleMachine(program);
  // The agent has yet to begin when the next command asks for it.
  const agent = machine.start(["nucleus"]);
  const deployed = await machine.ok(["deploy", "census", "-i", "2", "-e", "CENSUS_WORD=hello"]);
  expect(deployed.stderr).toContain("census is deployed: release 1, 2 instances up");
  const instances = await machine.untilUp("census", 2);
  const client = await machine.connect("census");
  const place = await client.call("place", []) as Place;
  expect(place.word).toBe("hello");
  expect(instances.find(({ instance }) => instance === place.instance)?.pid).toBe(place.pid);
  expect(place.pid).not.toBe(agent.pid);
  const script = machine.write(
    "ask.ts",
    `import { add } from "cell:census";\nconsole.log((await add({ name: "Ada", ttl_secs: 9 })).total);\n`,
  );
  expect((await machine.ok(["run", script])).stdout).toBe("1\n");
  expect((await machine.ok(["logs", "census"])).stdout).toContain("the census begins");
  await machine.ok(["restart", "census"]);
  await machine.untilInstances(
    "census",
    "to have other processes",
    (all) => all.length === 2 && all.every(({ pid }) => !instances.some((before) => before.pid === pid)),
  );
  expect((await machine.ok(["health"])).stdout).toBe("healthy\n");
  await machine.ok(["stop", "census"]);
  await expect(client.call("place", [])).rejects.toThrow("cell restart census");
  expect((await machine.ok(["logs", "census"])).stdout).toContain("the census ends");
  await machine.ok(["rm", "census"]);
  expect((await machine.status()).services).toEqual([]);
  expect(processesOf(machine.home)).toEqual([agent.pid]);
});

test("a user's service keeps the name of a role, and the role starts under another one", async () => {
  await using machine = new RoleMachine(program);
  await machine.ok(["up"]);
  const mine = `export function whose(): string { return "mine"; }`;
  mkdirSync(join(machine.folder, "elsewhere"));
  const elsewhere = { cwd: join(machine.folder, "elsewhere") };
  machine.write("census.ts", mine);
  // Here the name stands for the file, there for the role.
  await machine.ok(["deploy", "census"]);
  const refused = await machine.cell(["deploy", "census"], elsewhere);
  expect(refused.exit).toBe(1);
  expect(refused.stderr).toMatch(/a service that was deployed from census\.ts has the name census here .*--name/);
  await machine.ok(["deploy", "census", "--name", "counters"], elsewhere);
  expect(await machine.call<string>("census", "whose")).toBe("mine");
  expect(await machine.call<Place>("counters", "place")).toMatchObject({ instance: "counters@1" });
  const taken = await machine.cell(["deploy", "census.ts", "--name", "counters"]);
  expect(taken.stderr).toMatch(/the role census has the name counters here .*--name/);
});

test("a role runs in the foreground until it is told to end, and says who has its name", async () => {
  await using machine = new RoleMachine(program);
  const role = machine.start(["census"], { env: { CENSUS_WORD: "alone" } });
  await until(() => role.stderr.includes("census is ready"), "the role to serve");
  const client = await machine.connect("census");
  expect(await client.call("place", [])).toMatchObject({ pid: role.pid, word: "alone" });
  const second = await machine.cell(["census"]);
  expect(second.exit).toBe(1);
  expect(second.stderr).toMatch(new RegExp(`pid ${role.pid}\\b.*--name`));
  role.signal("SIGTERM");
  expect(await role.exited()).toBe(0);
  expect(role.stderr).toContain("the census ends");
});

test("a worker leaves deployed roles alone and takes no new ones", async () => {
  await using machine = new RoleMachine(program);
  await machine.ok(["up"]);
  await machine.ok(["deploy", "census"]);
  await machine.ok(["down"]);
  const worker = machine.start(["worker"]);
  const refused = await machine.cell(["deploy", "census", "--name", "other"]);
  expect(refused.stderr).toContain("plays no roles");
  expect((await machine.status()).services).toEqual([]);
  worker.signal("SIGTERM");
  expect(await worker.exited()).toBe(0);
  await machine.ok(["up"]);
  await machine.untilUp("census", 1);
});

test("after an update of cell roles run the new program, and services go on as they are", async () => {
  await using machine = new RoleMachine(program);
  await machine.ok(["up"]);
  await machine.deploy("hello", `export function greet(): string { return "hello"; }`);
  await machine.ok(["deploy", "census"]);
  const [role] = await machine.pids("census");
  const [service] = await machine.pids("hello");
  await machine.ok(["restart", "nucleus"]);
  expect(await machine.pids("census")).toEqual([role!]);
  copyFileSync(program.path, `${program.path}.new`);
  renameSync(`${program.path}.new`, program.path);
  await machine.ok(["restart", "nucleus"]);
  await machine.untilInstances(
    "census",
    "to have a new process",
    ([one, ...others]) => others.length === 0 && one?.state === "up" && one.pid !== role,
  );
  expect(await machine.pids("hello")).toEqual([service!]);
});
