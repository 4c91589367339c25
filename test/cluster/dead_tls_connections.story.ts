import { describe, expect, test } from "bun:test";
import { type ClusterNode, Lan, TestCluster, until, whyNoRouter } from "../harness/mod.ts";

const SERVICE = `
let streams = 0;
export function open(): number {
  return streams;
}
export function size(bytes: Uint8Array): number {
  return bytes.length;
}
export async function* ticks(): AsyncGenerator<number> {
  try {
    for (streams++;; await new Promise((resolve) => setTimeout(resolve, 200))) yield 1;
  } finally {
    streams--;
  }
}
`;

/** Prints each failure's message and the first answer, and ends with the first answer after a lost connection. */
const CALLER = `
import { connect } from "cell";
const service = await connect("service", { transport: "tls" });
await service.call("open", []);
console.log("answered");
for (let isLost = false;; await Bun.sleep(100)) {
  try {
    await service.call("open", [], { timeoutMs: 2500 });
    if (isLost) break;
  } catch (error) {
    isLost ||= error.code === "UNAVAILABLE";
    console.log(error.message);
  }
}
`;

/** The message takes 17 s at 1 Mbit/s, and nothing comes back meanwhile. */
const UPLOADER = `
import { connect } from "cell";
const service = await connect("service", { transport: "tls" });
console.log(await service.call("size", [new Uint8Array(2_000_000)], { timeoutMs: 100_000 }));
`;

const why = whyNoRouter();

async function onTwoNodes(story: (lan: Lan, server: ClusterNode, caller: ClusterNode) => Promise<void>): Promise<void> {
  using lan = new Lan(2);
  await using cluster = await TestCluster.start({ server: { host: lan.hosts[0]! }, caller: { host: lan.hosts[1]! } });
  const server = cluster.node("server");
  const caller = cluster.node("caller");
  await server.deploy("service", SERVICE);
  await until(async () => (await caller.discover("service")).length > 0, "the caller to know the service");
  await story(lan, server, caller);
}

describe.skipIf(why !== undefined)(`a connection over TLS (${why ?? "root"})`, () => {
  test.concurrent("is made anew when the caller's address has changed", () =>
    onTwoNodes(async (lan, _, caller) => {
      const running = caller.start(["run", caller.write("caller.ts", CALLER)]);
      await running.until(() => running.stdout !== "", "the first call");
      lan.readdress(1, "10.42.0.77");
      expect(await running.exited()).toBe(0);
      expect(running.stdout).toContain("this machine no longer has the address 10.42.0.2");
    }));

  test.concurrent("is given up by both ends when a firewall drops it, although the nodes live", () =>
    onTwoNodes(async (lan, server, caller) => {
      const running = caller.start(["call", "service", "ticks"], { env: { CELL_TRANSPORT: "tls" } });
      await running.until(() => running.stdout !== "", "the first item");
      using _here = lan.dropping(0, "meta l4proto tcp");
      using _there = lan.dropping(1, "meta l4proto tcp");
      await running.exited();
      expect(running.stderr).toContain("no sign of life from service for 15000 ms");
      await until(async () => await server.call<number>("service", "open") === 0, "the server to end the stream");
    }));

  test.concurrent("is kept while a large message crosses a slow line", () =>
    onTwoNodes(async (lan, _, caller) => {
      lan.throttle(1, "1mbit");
      expect((await caller.ok(["run", caller.write("uploader.ts", UPLOADER)])).stdout).toBe("2000000\n");
    }));
});
