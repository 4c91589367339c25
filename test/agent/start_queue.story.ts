import { expect, test } from "bun:test";
import { availableParallelism, getPriority } from "node:os";
import { NodeMachine } from "./harness/mod.ts";

const REPLICAS = availableParallelism() + 2;

/** No instance is ready before all have begun. */
const CHOIR = `import { readdirSync, writeFileSync } from "node:fs";
import { getPriority } from "node:os";
writeFileSync(process.env.CELL_INSTANCE + ".begun", "");
while (readdirSync(".").filter((name) => name.endsWith(".begun")).length < ${REPLICAS}) await Bun.sleep(200);
export function nice(): number {
  return getPriority();
}`;

test("more instances than cores may wait for each other as they start, and they run below the agent", async () => {
  await using node = new NodeMachine();
  await node.ok(["up"]);
  await node.ok(["deploy", node.write("choir.ts", CHOIR), "--instances", String(REPLICAS)]);
  expect(await node.instances("choir")).toMatchObject(Array(REPLICAS).fill({ state: "up", restarts: 0 }));
  const { pid } = await node.call("nucleus", "status") as { pid: number };
  expect(await node.call("choir", "nice")).toBe(Math.min(19, getPriority(pid) + 5));
});
