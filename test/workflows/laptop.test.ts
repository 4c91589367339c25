/** Workflows without an agent: under `cell run` and `cell test`. */
import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { CommandMachine, until } from "../harness/mod.ts";

const ORDERS = `import { method, signal, sleep, step } from "cell";

export const effects: string[] = [];
const confirmed = signal<{ at: Date }>("confirmed");
export const webhook = (id: string, at: Date) => confirmed.send(id, { at });

export const order = method({ shardBy: "id", workflow: true }, async (cents: bigint, id: string) => {
  const charged = await step("charge", () => (console.log("charging " + id), effects.push("charge"), cents));
  try {
    return { charged, ...await confirmed.wait("3d") };
  } catch {
    await sleep("grace", "1h");
    await step("refund", () => void effects.push("refund"));
    return { charged: 0n, at: new Date() };
  }
});
export const result = order.result;

export const report = method({ cron: "@daily", workflow: true }, () => step("send", () => effects.push("report")));
`;

test("under cell run, a run goes on after its process was killed", async () => {
  await using machine = new CommandMachine();
  const source = ORDERS.replace(/export const report.*/, "");
  const call = async (...args: string[]): Promise<string> => {
    const { stdout, stderr } = await machine.cell(["call", "orders", ...args]);
    return (stdout || stderr).trim();
  };
  const first = await machine.serve("orders.ts", source);
  expect(await call("order", "500", "a")).toBe('"running"');
  await until(async () => await call("order", "999", "a") === '"waiting"', "the run to wait");
  await first.kill();
  const second = await machine.serve("orders.ts", source);
  await call("webhook", "a", "2027-03-01T00:00:00Z");
  expect(JSON.parse(await call("result", "a"))).toEqual({ charged: "500", at: "2027-03-01T00:00:00.000Z" });
  expect(await call("result", "b")).toContain('order has no run with the key "b"');
  expect([first.stdout, second.stdout]).toEqual(["charging a\n", ""]);
  expect(readdirSync(machine.folder).filter((name) => name.startsWith(".cell"))).toEqual([]);
});

test("under cell test, mockClock skips the days, and each clock begins without runs", async () => {
  await using machine = new CommandMachine();
  machine.write("orders.ts", ORDERS);
  machine.write(
    "orders.test.ts",
    `import { expect, test } from "bun:test";
import { mockClock } from "cell/test";
import { effects, order, report, webhook } from "./orders.ts";

test.each([1, 2])("an order without a webhook is refunded", async () => {
  using clock = mockClock({ now: "2027-03-01T00:00Z" });
  effects.length = 0;
  await order(5n, "a");
  await clock.advance("3d");
  expect([await order.state("a"), effects]).toEqual(["waiting", ["charge"]]);
  await clock.advance("1d");
  expect(await order.result("a")).toEqual({ charged: 0n, at: new Date("2027-03-04T01:00Z") });
});

test("a run needs no clock", async () => {
  await order(5n, "a");
  await webhook("a", new Date(0));
  expect(await order.result("a")).toEqual({ charged: 5n, at: new Date(0) });
});

test("a schedule starts a run for each of its times", async () => {
  using clock = mockClock({ now: "2027-03-01T12:00Z", schedules: [report] });
  await clock.advance("2d");
  expect(await report.state("2027-03-03T00:00:00.000Z")).toBe("done");
  expect(effects.filter((effect) => effect === "report")).toHaveLength(2);
});
`,
  );
  const { exit, stdout, stderr } = await machine.cell(["test"]);
  expect([exit, stdout + stderr]).toEqual([0, expect.stringContaining("4 pass")]);
});
