/** `cell runs` and the finding of failed runs: deployed, under `cell run` and under `cell dev`. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { DevMachine } from "../dev/dev_machine.ts";
import { Machine, TestCluster, until } from "../harness/mod.ts";
import { Receiver } from "../notify/receiver.ts";
import { type Cell, ORDERS, untilRun } from "./runs_fixture.ts";

setDefaultTimeout(5 * MINUTE);

const HOSTILE = "bad\x1b[31m\nkey";

test("runs are listed, shown, retried and cancelled, and a failed one is reported until then", async () => {
  using receiver = new Receiver();
  await using cluster = TestCluster.ofHomes({ pi: {} });
  const pi = cluster.node("pi");
  const cell: Cell = (args) => pi.cell(args);
  await pi.up();
  await pi.deploy("orders", ORDERS);
  await pi.deploy("plain", "export const hello = (): number => 1;");
  expect((await pi.ok(["runs", "orders"])).stderr).toContain("orders has no runs");
  for (const key of ["a", "bad-1", HOSTILE]) await pi.ok(["call", "orders", "order", key]);
  const { steps } = await untilRun(cell, "a", "waiting");
  expect(steps!.map(({ name, state }) => `${name} ${state}`)).toEqual(["charge done", "wait confirmed waiting"]);
  await untilRun(cell, HOSTILE, "failed");
  await pi.ok(["notify", "add", receiver.url("secret")]);

  const { stdout: list } = await pi.ok(["runs", "orders"]);
  expect(list.trimEnd().split("\n").map((line) => line.split(/ +/)[2])).toEqual([
    "STATE",
    "failed",
    "failed",
    "waiting",
  ]);
  expect((await pi.ok(["runs", "orders", "a"])).stdout).toMatch(
    /^order a: waiting.*\ndue in .*\nSTEP.*\ncharge +done +1 /,
  );
  expect((await pi.ok(["runs", "orders", "--state", "waiting"])).stdout).not.toContain("bad");
  const health = await pi.cell(["health", "--all"]);
  expect(health).toMatchObject({ exit: 1, stdout: expect.stringContaining("orders: 2 runs have failed") });
  for (const text of [list, health.stdout, (await pi.ok(["runs", "orders", HOSTILE])).stdout]) {
    expect(text).not.toContain("\x1b");
    expect(text).not.toContain("\nkey");
  }

  const refusals: [string[], string][] = [
    [["orders", "nobody"], 'no run with the key "nobody"'],
    [["orders", "nobody", "--cancel"], 'no run with the key "nobody"'],
    [["orders", "a", "--retry"], 'the run "a" is waiting'],
    [["orders", "--cancel"], "name the run"],
    [["orders", "--retry", "--state", "done"], "only one of"],
    [["orders", "--state", "lost"], "cancelled"],
    [["ordres"], "orders"],
    [["plain"], "plain has no workflows"],
  ];
  for (const [args, text] of refusals) {
    const { exit, stderr } = await pi.cell(["runs", ...args]);
    expect({ args, hasFailed: exit > 0, stderr }).toEqual({
      args,
      hasFailed: true,
      stderr: expect.stringContaining(text),
    });
  }

  await until(() => receiver.messages.join().includes("2 runs have failed"), "the notification", 3 * MINUTE);
  expect(await pi.json<object>(["runs", "orders", HOSTILE, "--cancel", "--json"])).toEqual({ cancelled: 1 });
  await pi.ok(["call", "orders", "repair"]);
  expect((await pi.ok(["runs", "orders", "--retry"])).stderr).toContain("1 run retried");
  await untilRun(cell, "bad-1", "waiting");
  await pi.ok(["health", "--all"]);
  expect((await pi.ok(["history"])).stdout).toMatch(/1 run cancelled on request/);

  await pi.ok(["call", "orders", "orderMany", "100"]);
  expect((await pi.ok(["runs", "orders"])).stderr).toContain("these are the newest 100");
  await pi.ok(["stop", "orders"]);
  expect((await pi.cell(["runs", "orders"])).stderr).toContain("stopped");
});

test("a service under cell run is asked without an agent", async () => {
  await using machine = new Machine();
  const running = machine.start(["run", machine.write("orders.ts", ORDERS)]);
  await running.serving();
  const cell: Cell = (args) => machine.cell(args);
  await cell(["call", "orders", "order", "a"]);
  await untilRun(cell, "a", "waiting");
  expect(await cell(["runs", "orders", "a", "--cancel"])).toMatchObject({ exit: 0 });
  await untilRun(cell, "a", "cancelled");
});

test("under cell dev a save that renames a step warns, and the run goes on", async () => {
  await using machine = new DevMachine();
  machine.save({ "index.ts": ORDERS });
  await machine.dev();
  const cell: Cell = (args) => machine.inDev(...args);
  await cell(["call", "shop", "order", "a"]);
  await untilRun(cell, "a", "waiting", "shop");
  machine.save({ "index.ts": `${ORDERS.replace('"charge"', '"pay"')}export const version = (): string => "second";` });
  await machine.untilSaid("shop.order has 1 unfinished run");
  await machine.untilAnswer("shop", "version", "second");
  await cell(["call", "shop", "confirm", "a"]);
  await untilRun(cell, "a", "done", "shop");
});
