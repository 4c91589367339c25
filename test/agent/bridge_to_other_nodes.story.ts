import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { toCellError } from "../../lib/base/mod.ts";
import { rejection } from "../../lib/base/testing/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { createClient, type RpcClient } from "../../lib/rpc/mod.ts";
import { openPortably } from "../../lib/service/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const HELLO = `
import { context } from "cell";
export const caller = (): string => context().caller.service ?? "a command";
export const pid = (): number => process.pid;
`;

/** Calls with the module of the npm package until a second process has answered. */
const SCRIPT = `
import { connect } from ${JSON.stringify(join(import.meta.dir, "../../sdk/portable/mod.ts"))};
const hello = await connect("hello");
const pids = new Set();
const work = async () => {
  while (pids.size < 2) {
    const pid = await hello.call("pid");
    if (!pids.has(pid)) console.log("answered by", pids.add(pid).size);
    await Bun.sleep(2);
  }
};
await Promise.all([work(), work(), work()]);
`;

let pair: TestCluster;
/** Runs hello. */
let there: ClusterNode;
let here: ClusterNode;

beforeAll(async () => {
  pair = await TestCluster.start(2);
  [there, here] = pair.nodes as [ClusterNode, ClusterNode];
  await there.deploy("hello", HELLO);
});
afterAll(() => pair[Symbol.asyncDispose]());

async function connectTo(path: string): Promise<RpcClient & AsyncDisposable> {
  const client = createClient(await dialUnix(path));
  return Object.assign(client, { [Symbol.asyncDispose]: () => client.close() });
}

/** Asks again while the way is UNAVAILABLE, as every client does. */
function reachHello(): Promise<{ bridge: string; client: RpcClient & AsyncDisposable }> {
  let obstacle = "";
  return until(async () => {
    try {
      const bridge = await here.ask<string>("reach", "hello");
      const client = await connectTo(bridge);
      await client.hello();
      return { bridge, client };
    } catch (error) {
      if (toCellError(error).code !== "UNAVAILABLE") throw error;
      obstacle = toCellError(error).message;
      return undefined;
    }
  }, () => `a way to hello: ${obstacle}`);
}

function pidOf(bridge: string): number {
  return Number(basename(bridge).split(".")[1]);
}

test("reach wakes a service, and gives its own socket on its node and a bridge's on another", async () => {
  await until(async () => (await here.discover("hello")).length === 1, "the other node to know the instance");
  await there.ok(["scale", "hello", "0"]);
  await until(async () => (await here.discover("hello")).length === 0, "the other node to know that it sleeps");
  const { bridge, client } = await reachHello();
  await using _ = client;
  expect(await client.call("caller", [])).toBe("a command");
  expect(await here.ask<string>("reach", "hello")).toBe(bridge);
  expect(await here.ask<string>("reach", "hello", "0123456789abcdef")).toBe(bridge);
  expect(await there.ask<string>("reach", "hello")).toBe(
    join(there.home, `run/${(await client.hello()).instance}.sock`),
  );
});

test("reach refuses what no node has, and names that cannot be", async () => {
  const { code, message } = await rejection(here.ask("reach", "helo"));
  expect(code).toBe("NOT_FOUND");
  expect(message).toContain("Did you mean hello?");
  for (const args of [["../hello"], ["hello", "--help"]]) {
    expect(await rejection(here.ask("reach", ...args))).toMatchObject({ code: "INVALID_ARGUMENT" });
  }
});

test("the npm module calls another node through a bridge, and a restart there fails no call", async () => {
  const script = here.start([here.write("script.ts", SCRIPT)], { command: [process.execPath] });
  await until(() => script.stdout.includes("answered by 1"), () => `the first answer: ${script.stderr}`);
  await there.ok(["restart", "hello"]);
  expect([await script.exited(), script.stdout, script.stderr]).toEqual([0, "answered by 1\nanswered by 2\n", ""]);
});

test("the npm module stays on its machine with the transport uds", async () => {
  const remote = openPortably("hello", { transport: "uds" }, here.home);
  expect(await rejection(remote.call("pid", []))).toMatchObject({ code: "NOT_FOUND" });
  await remote.close();
});

test("a service's bridge calls as that service, and lets nobody else in", async () => {
  await here.serve(
    "shop.ts",
    `import { connect } from "cell";
    export async function bridge(): Promise<string> {
      return await (await connect("nucleus")).call<string>("reach", ["hello"]);
    }
    export async function ask(): Promise<string> {
      const script = 'const { connect } = await import(process.argv[1]); console.log(await (await connect("hello")).call("caller"))';
      return await Bun.spawn(${JSON.stringify([process.execPath, "-e"])}.concat(script, ${
      JSON.stringify(join(import.meta.dir, "../../sdk/portable/mod.ts"))
    })).stdout.text();
    }`,
  );
  expect(await here.call<string>("shop", "ask")).toBe("shop\n");
  await using client = await connectTo(await here.call<string>("shop", "bridge"));
  expect(await rejection(client.hello())).toMatchObject({ code: "PERMISSION_DENIED" });
});

test("a connection outlives the upgrade and the crash of the agent, and its bridge ends with it", async () => {
  const first = await reachHello();
  const pid = await first.client.call("pid", []);
  await here.ok(["restart", "nucleus"]);
  await until(() => !existsSync(first.bridge), "the bridge to stop listening");
  await until(async () => (await here.discover("hello").catch(() => [])).length > 0, "the new agent to know hello");
  const second = await reachHello();
  await here.killAgent();
  await until(() => !existsSync(second.bridge), "the second bridge to stop listening");
  for (const { bridge, client } of [first, second]) {
    expect(await client.call("pid", [])).toBe(pid);
    await client.close();
    await until(() => !here.pids().includes(pidOf(bridge)), "the bridge to end");
  }
});

test("cell down ends a bridge, although a client is still connected", async () => {
  await here.up();
  await until(async () => (await here.discover("hello")).length > 0, "the new agent to know hello");
  const { bridge } = await reachHello();
  const silent = await dialUnix(bridge);
  await here.ok(["down"]);
  expect(here.pids()).not.toContain(pidOf(bridge));
  silent.destroy();
});
