/** The memory that a long body costs the gateway. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { readFileSync } from "node:fs";
import { KIB, MIB } from "../../lib/base/mod.ts";
import { ClusterNode } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(180_000);

const SIZE = 8 * MIB;
const TALLY = `export const numbers = (list: number[]) => list.length;
export const rows = (list: { id: number; at?: Date }[]) => list.length;
/** @uniqueItems */
type Distinct = { id: number }[];
export const distinct = (list: Distinct) => list.length;
export const record = (record: Record<string, number>) => Object.keys(record).length;`;

const node = new ClusterNode("pi");
beforeAll(() => node.serve("tally.ts", TALLY));
afterAll(() => node[Symbol.asyncDispose]());

test.skipIf(process.platform !== "linux").each<[string, string, (index: number) => string]>([
  ["numbers", "[]", () => "12345"],
  ["rows", "[]", () => '{"id":1,"at":0}'],
  ["distinct", "[]", (index) => `{"id":${1e6 + index}}`],
  ["record", "{}", (index) => `"key${1e6 + index}":10`],
])(
  "%s of 8 MiB arrive whole, and the gateway grows by less than ten times that",
  async (method, [open, close], member) => {
    const gateway = await TestGateway.start(node);
    const { running } = gateway;
    const peakBytes = () =>
      Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${running.pid}/status`, "utf8"))![1]) * KIB;
    const count = Math.floor(SIZE / (member(0).length + 1));
    await gateway.post("/tally/numbers", "[]");
    const before = peakBytes();
    const body = open + Array.from({ length: count }, (_, index) => member(index)).join() + close;
    expect(await (await gateway.post(`/tally/${method}`, body)).json()).toBe(count);
    const grownBytes = peakBytes() - before;
    await running.kill();
    expect(grownBytes).toBeLessThan(10 * SIZE);
  },
);

test("a long list with @uniqueItems is refused if an item repeats", async () => {
  const gateway = await TestGateway.start(node);
  const list = Array.from({ length: 100_000 }, (_, index) => ({ id: index % 99_999 }));
  const response = await gateway.post("/tally/distinct", JSON.stringify(list));
  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining("expected different items")]);
});
