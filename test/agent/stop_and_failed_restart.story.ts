import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { shareFolder } from "../harness/mod.ts";
import { Load, NodeMachine } from "./harness/mod.ts";

let machine: NodeMachine;

beforeAll(async () => {
  machine = await NodeMachine.up({ heartbeat: "250ms" });
});
afterAll(async () => {
  await machine[Symbol.asyncDispose]();
});

/** Every start of a release leaves its name in a file. */
const harmful = (version: string, then = ""): string => `
import { appendFileSync } from "node:fs";
appendFileSync("starts", "${version} ");
${then}
export function version(): string { return "${version}"; }
`;
const file = (version: string, then?: string): string => machine.write(`${version}/harm.ts`, harmful(version, then));
/** A release that cannot start is tried a few times. */
const starts = (): string => readFileSync(join(machine.home, "data/harm/starts"), "utf8").replace(/(broken )+/, "$1");

test("after a stop only what is deployed since runs, and a failed deploy leaves the service stopped", async () => {
  await machine.ok(["deploy", file("one")]);
  await machine.ok(["stop", "harm"]);
  const broken = await machine.cell(["deploy", file("broken", `throw new Error("a typing error");`)]);
  expect(broken.exit).toBe(1);
  expect(broken.stderr).toContain("a typing error");
  expect(broken.stderr).toContain("release 1 stays stopped");
  expect((await machine.cell(["call", "harm", "version"])).stderr).toContain("is stopped");
  expect(await machine.instances("harm")).toEqual([]);

  await machine.ok(["swap", "harm", file("two")]);
  expect(await machine.call<string>("harm", "version")).toBe("two");
  expect(starts()).toBe("one broken two ");
});

test("what was stopped stays so while its successor is tried, whatever is asked and whoever asks", async () => {
  await machine.ok(["stop", "harm"]);
  const gate = join(machine.home, "data/harm/gate");
  const waiting = `while (!(await Bun.file("gate").exists())) await Bun.sleep(10);`;
  await machine.ok(["deploy", file("three", waiting), "--detach"]);
  await machine.untilInstances("harm", "the new release to start", (all) => all.some(({ pid }) => pid !== null));
  const called = machine.call<string>("harm", "version");
  await machine.ok(["scale", "harm", "2", "--detach"]);
  process.kill((await machine.status()).pid, "SIGKILL");
  await machine.ok(["up"]);
  await machine.ok(["restart", "harm", "--detach"]);
  writeFileSync(gate, "");
  expect(await called).toBe("three");
  await machine.untilUp("harm", 2);
  expect(starts().replaceAll("three ", "")).toBe("one broken two ");
  await machine.ok(["rm", "harm"]);
});

test("a restart that fails is undone, and the old instance is looked after as before", async () => {
  const database = join(shareFolder(machine), "database");
  writeFileSync(database, "");
  await machine.deploy(
    "shop",
    `import { existsSync } from "node:fs";
    if (!existsSync("${database}")) throw new Error("no database");
    export function pid(): number { return process.pid; }`,
  );
  rmSync(database);
  const restarted = await machine.cell(["restart", "shop"]);
  expect(restarted.exit).toBe(1);
  expect(restarted.stderr).toContain("no database");
  const [old] = await machine.untilUp("shop", 1);
  await machine.untilHealthy();
  writeFileSync(database, "");
  process.kill(old!.pid!, "SIGKILL");
  await machine.untilInstances("shop", "a successor", ([one]) => one?.state === "up" && one.pid !== old!.pid);
});

test("a handler of SIGTERM has its time in a deployed service, too", async () => {
  await machine.deploy(
    "pool",
    `import { writeFileSync } from "node:fs";
    setInterval(() => {}, 1000);
    process.on("SIGTERM", async () => { await Bun.sleep(200); writeFileSync("closed", ""); });
    export function use(): void {}`,
  );
  await machine.ok(["stop", "pool"]);
  expect(existsSync(join(machine.home, "data/pool/closed"))).toBe(true);
});

test("the guide's SIGTERM handler closes a pool and a database under load, and no call fails", async () => {
  const guide = readFileSync(join(import.meta.dir, "../../docs/operating/releases.md"), "utf8");
  const [, handler] = /```ts\n(process\.on\("SIGTERM", async [^]*?)```/.exec(guide)!;
  await machine.deploy(
    "rows",
    `import { Database } from "bun:sqlite";
    const db = new Database(":memory:");
    const pool = { isOpen: true, async end(): Promise<void> { this.isOpen = false; await Bun.sleep(50); } };
    ${handler}
    export async function row(): Promise<number> {
      await Bun.sleep(20);
      if (!pool.isOpen) throw new Error("the pool is closed");
      return db.query<{ one: number }, []>("SELECT 1 AS one").get()!.one;
    }`,
  );
  await using load = await Load.start("rows", { method: "row" });
  for (let round = 0; round < 4; round++) await machine.ok(["restart", "rows"]);
  await load.stop();
  expect(load.failures).toEqual([]);
  expect(readFileSync(join(machine.home, "logs/rows@1.log"), "utf8")).not.toContain("error: ");
  await machine.ok(["rm", "rows"]);
});
