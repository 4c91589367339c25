/** Deploys and rollbacks that would break unfinished runs. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { type ClusterNode, CommandMachine, lacksSsh, SshServer, TestCluster } from "../harness/mod.ts";
import { type Cell, ORDERS, untilRun } from "./runs_fixture.ts";

setDefaultTimeout(5 * MINUTE);

const RENAMED = ORDERS.replace('"charge"', '"pay"');

let cluster: TestCluster;
let pi: ClusterNode;
const cell: Cell = (args) => pi.cell(args);
beforeAll(async () => {
  cluster = TestCluster.ofHomes({ pi: {} });
  pi = cluster.node("pi");
  await pi.up();
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function startRun(service: string, key: string): Promise<void> {
  await pi.ok(["call", service, "order", key]);
  await untilRun(cell, key, "waiting", service);
}

/** Confirms an order, and returns the names of its steps once it is done. */
async function finishRun(service: string, key: string): Promise<string[]> {
  await pi.ok(["call", service, "confirm", key]);
  return (await untilRun(cell, key, "done", service)).steps!.map(({ name }) => name);
}

async function expectRefusal(args: string[], ...texts: string[]): Promise<void> {
  const { exit, stderr } = await cell(args);
  for (const text of texts) expect(stderr).toContain(text);
  expect(exit).not.toBe(0);
}

test("a release that lacks a stored step is refused, unless it is forced", async () => {
  await pi.deploy("orders", ORDERS);
  await startRun("orders", "a");
  const file = pi.write("orders.ts", RENAMED);
  await expectRefusal(["deploy", file], "orders.order has 1 unfinished run", "charge", "KEY --cancel", "--force");
  await expectRefusal(["deploy", file, "--dry-run"], "1 unfinished run");
  expect((await pi.ok(["deploy", file, "--force", "--dry-run"])).stderr).toContain("1 unfinished run");
  pi.write("plain/index.ts", "export const hello = (): number => 1;");
  pi.write("plain/cell.toml", '[cell]\nname = "orders"\n[cell.data]\n');
  expect((await pi.ok(["deploy", "./plain", "--force", "--dry-run"])).stderr).toContain("the workflow is gone");

  await pi.deploy("orders", RENAMED, ["--force"]);
  expect(await finishRun("orders", "a")).toContain("pay");

  await startRun("orders", "b");
  await expectRefusal(["rollback", "orders"], "1 unfinished run", "pay", "--yes");
  await pi.ok(["rollback", "orders", "--yes"]);
  expect(await finishRun("orders", "b")).toContain("charge");
});

test("a service that cannot answer is deployed with a warning, and its run fails", async () => {
  await startRun("orders", "c");
  await pi.ok(["stop", "orders"]);
  expect((await pi.deploy("orders", RENAMED)).stderr).toContain("the runs of orders were not checked");
  await pi.ok(["call", "orders", "confirm", "c"]);
  await untilRun(cell, "c", "failed");
});

test("an application's deploy and rollback are checked too", async () => {
  pi.write("shop/cell.toml", '[app]\nname = "shop"\n');
  pi.write("shop/carts/cell.toml", "");
  pi.write("shop/carts/index.ts", ORDERS);
  await pi.ok(["deploy", "./shop"]);
  await startRun("carts", "a");
  pi.write("shop/carts/index.ts", RENAMED);
  await expectRefusal(["deploy", "./shop"], "carts.order has 1 unfinished run");
  await pi.ok(["runs", "carts", "a", "--cancel"]);
  await pi.ok(["deploy", "./shop"]);
  await startRun("carts", "b");
  await expectRefusal(["rollback", "./shop"], "1 unfinished run");
  await pi.ok(["rollback", "./shop", "--yes"]);
  expect(await finishRun("carts", "b")).toContain("charge");
});

test.skipIf(lacksSsh())("a laptop sees the runs of a stage, and its deploy is refused", async () => {
  using ssh = SshServer.of(pi);
  await using laptop = new CommandMachine();
  const remote: Cell = (args) => laptop.cell([...args, "--stage", "test", "--remote", "vps"], { env: ssh.env });
  const deploy = (source: string) => remote(["deploy", laptop.write("orders.ts", source)]);
  expect(await deploy(ORDERS)).toMatchObject({ exit: 0 });
  await remote(["call", "orders", "order", "staged"]);
  await untilRun(remote, "staged", "waiting");
  expect((await cell(["runs", "orders"])).stdout).not.toContain("staged");
  expect(await deploy(RENAMED)).toMatchObject({ exit: 1, stderr: expect.stringContaining("1 unfinished run") });
});
