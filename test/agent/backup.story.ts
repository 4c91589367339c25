import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, renameSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Machine, until } from "../harness/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

const COUNTER = `
import { Database } from "bun:sqlite";
const counts = new Database("counts.db");
// Instances that start write, too.
counts.run("PRAGMA busy_timeout = 10000");
counts.run("PRAGMA journal_mode = WAL");
counts.run("CREATE TABLE IF NOT EXISTS counts (word TEXT)");
export function add(): number {
  counts.run("INSERT INTO counts VALUES (?)", [process.env["WORD"] ?? ""]);
  return (counts.query("SELECT count(*) AS count FROM counts").get() as { count: number }).count;
}
`;

test("a backup that is made while the agent and a service write brings both back on another machine", async () => {
  await using machine = await NodeMachine.up();
  await machine.deploy("counter", COUNTER, ["--env", "WORD=one"]);
  const file = join(machine.folder, "node.backup");
  const client = await machine.connect("counter");
  let isDone = false;
  let added = 0;
  const writing = (async () => {
    while (!isDone) added = await client.call("add", []) as number;
  })();
  const scaling = (async () => {
    for (let count = 2; !isDone; count = 5 - count) await machine.ok(["scale", "counter", String(count)]);
  })();
  const counts: number[] = [];
  for (let round = 0; round < 3; round++) {
    const before = added;
    await machine.ok(["backup", file]);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    counts.push(before, added);
  }
  isDone = true;
  await Promise.all([writing, scaling]);
  const refused = await machine.cell(["restore", file]);
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("End them with cell down") });
  await machine.ok(["down"]);

  // Another machine has nothing of it.
  rmSync(machine.home, { recursive: true });
  const restored = await machine.json<{ services: string[]; replaced: unknown }>(["restore", file, "--json"]);
  expect(restored).toMatchObject({ services: ["counter"], replaced: null });
  await machine.ok(["up"]);
  const found = await machine.call<number>("counter", "add");
  expect(found).toBeGreaterThan(counts.at(-2)!);
  expect(found).toBeLessThanOrEqual(counts.at(-1)! + 2);
});

test("a backup without keys brings back variables, also for a rollback, and secrets only with its key", async () => {
  await using machine = await NodeMachine.up();
  const source = `export function word(): string { return process.env["WORD"] + "/" + process.env["TOKEN"]; }`;
  await machine.deploy("plain", source, ["--env", "WORD=one"]);
  await machine.deploy("plain", source, ["--env", "WORD=two"]);
  await machine.deploy("guarded", source, ["--env", "WORD=three"]);
  const setToken = (stdin: string) => machine.cell(["secret", "set", "guarded", "TOKEN"], { stdin });
  expect(await setToken("old")).toMatchObject({ exit: 0 });
  const file = join(machine.folder, "node.backup");
  expect(await machine.cell(["backup", file])).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("Set CELL_BACKUP_KEY"),
  });
  const env = { CELL_BACKUP_KEY: "the key of this file, long enough" };
  await machine.ok(["backup", file], { env });
  const restoreAndAsk = async (options: { env?: Record<string, string> }): Promise<string> => {
    await machine.ok(["restore", file], options);
    await machine.ok(["up"]);
    const word = await machine.call<string>("guarded", "word");
    await machine.ok(["down"]);
    return word;
  };
  await machine.ok(["down"]);
  // The node that has made the backup needs no key.
  expect(await restoreAndAsk({})).toBe("three/old");
  rmSync(machine.home, { recursive: true });
  expect((await machine.cell(["restore", file])).stderr).toContain("its secrets are sealed");
  const wrong = { CELL_BACKUP_KEY: "another key, which is long enough" };
  expect((await machine.cell(["restore", file], { env: wrong })).stderr)
    .toContain("the key is wrong. It needs the CELL_BACKUP_KEY with which the file was saved");
  expect(await restoreAndAsk({ env })).toBe("three/old");

  rmSync(machine.home, { recursive: true });
  await machine.ok(["restore", file, "--yes"]);
  expect(readdirSync(join(machine.home, "sealed"))).not.toContain("seal.key");
  expect((await machine.cell(["up"])).stderr).toContain("2 services");
  expect(await machine.call<string>("plain", "word")).toBe("two/undefined");
  await machine.ok(["rollback", "plain"]);
  expect(await machine.call<string>("plain", "word")).toBe("one/undefined");
  await until(async () => (await machine.cell(["health"])).stdout.includes("cell secret set"), "health to fail");
  expect(await setToken("new")).toMatchObject({ exit: 0 });
  expect(await machine.call<string>("guarded", "word")).toBe("three/new");
});

test("an agent ends a restore that was interrupted before it reads what was deployed", async () => {
  await using machine = await NodeMachine.up();
  await machine.deploy("counter", COUNTER);
  await machine.ok(["down"]);
  const pending = join(machine.home, "restoring");
  for (const name of ["decided", "old"]) mkdirSync(join(pending, name), { recursive: true, mode: 0o700 });
  for (const name of ["state.db", "packages", "node.toml"]) {
    renameSync(join(machine.home, name), join(pending, "decided", name));
  }
  const refused = await machine.cell(["backup", join(machine.folder, "node.backup")]);
  expect(refused).toMatchObject({ exit: 1, stderr: expect.stringContaining("a restore was interrupted") });
  await machine.ok(["up"]);
  expect((await machine.status()).node).toBe("test");
  expect(await machine.call<number>("counter", "add")).toBe(1);
});

test.each(["SIGINT", "SIGTERM", "SIGKILL"] as const)("a backup that %s ends leaves nothing behind", async (signal) => {
  await using machine = new Machine();
  expect(await machine.cell(["init"])).toMatchObject({ exit: 0 });
  const large = join(machine.home, "data/hello/large");
  mkdirSync(join(machine.home, "data/hello"), { recursive: true, mode: 0o700 });
  writeFileSync(large, "");
  // It takes no room here, and many seconds to copy.
  truncateSync(large, 16 * 1024 ** 3);
  const before = readdirSync(machine.folder);
  const running = machine.start(["backup", "node.backup"]);
  await until(() => readdirSync(machine.folder).length > before.length, "the backup to begin");
  running.signal(signal);
  await running.exited();
  await until(() => readdirSync(machine.folder).length === before.length, "the partial backup to be removed");
});
