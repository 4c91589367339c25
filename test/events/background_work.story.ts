/** Handlers in ordinary life: services that they call fail, the agent ends them, and their backlog grows. */
import { afterAll, beforeAll, test } from "bun:test";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const TEST_MS = 240_000;

let cluster: TestCluster;
let home: ClusterNode;
let far: ClusterNode;

beforeAll(async () => {
  cluster = await TestCluster.start({ home: {}, far: {} });
  [home, far] = cluster.nodes as [ClusterNode, ClusterNode];
}, TEST_MS);

afterAll(() => cluster[Symbol.asyncDispose](), TEST_MS);

async function untilLogged(service: string, text: string, count = 1): Promise<void> {
  await until(
    async () => (await home.ok(["logs", service])).stdout.split(text).length > count,
    `${count} times ${text}`,
  );
}

test("an event is retried while a service two calls away is stopped, and dies of its final error", async () => {
  await far.deploy(
    "stock",
    `import { CellError } from "cell";
export function take(): void { throw new CellError("FAILED_PRECONDITION", "sold out"); }`,
  );
  await home.deploy(
    "cart",
    `import { take } from "cell:stock";
export async function fill(): Promise<void> { await take(); }`,
  );
  await home.deploy(
    "shop",
    `import { method } from "cell";
import { fill } from "cell:cart";
export const sell = method({ on: "ordered", retries: 30 }, async () => {
  await fill().catch((error) => { console.log("attempt failed"); throw error; });
});`,
  );
  await far.ok(["stop", "stock"]);
  await home.ok(["publish", "ordered"]);
  await untilLogged("shop", "attempt failed", 2);
  await far.ok(["restart", "stock"]);
  await until(async () => (await home.ok(["events", "dead"])).stdout.includes("sold out"), "the dead letter");
}, TEST_MS);

test("a job without retries outlives every end that the agent orders", async () => {
  home.write("cell.toml", '[cell]\ndrain_timeout = "1s"\n');
  const source = `import { method } from "cell";
export const run = method({ on: "render", retries: 0, timeoutMs: 600_000 }, () => {
  console.log("rendering");
  return new Promise<void>(() => {});
});`;
  await home.deploy("film", source);
  await home.ok(["publish", "render"]);
  const ends = [
    () => home.ok(["restart", "film"]),
    () => home.deploy("film", `${source}\nexport function cut(): void {}`, ["--observe", "0"]),
    () => home.ok(["stop", "film"]).then(() => home.ok(["restart", "film"])),
  ];
  for (const [index, end] of ends.entries()) {
    await untilLogged("film", "rendering", index + 1);
    await end();
  }
  await untilLogged("film", "rendering", ends.length + 1);
}, TEST_MS);

test("events that wait on another node add instances", async () => {
  home.write("cell.toml", "[cell.biology]\nin_flight_target = 2\nmax_replicas = 2\n");
  await home.deploy(
    "mill",
    `import { method } from "cell";
export const grind = method({ on: "grain", maxConcurrency: 1, timeoutMs: 600_000 }, () => new Promise<void>(() => {}));`,
  );
  await until(async () => (await far.ok(["events"])).stdout.includes("mill.grind"), "far to know the handler");
  await far.ok([
    "run",
    far.write("sow.ts", 'import { event } from "cell";\nfor (let n = 0; n < 30; n++) await event("grain")({});'),
  ]);
  await until(async () => (await home.json<unknown[]>(["ps", "mill", "--json"])).length === 2, "a second instance");
}, TEST_MS);
