import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { CatalogInstance } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, Lan, TestCluster, until, whyNoRouter } from "../harness/mod.ts";

const COUNTER = `
let count = 0;
export async function next(): Promise<number> {
  const own = ++count;
  await new Promise((resolve) => setTimeout(resolve, 5));
  return own;
}
export async function* ticks(): AsyncGenerator<number> {
  for (;; await new Promise((resolve) => setTimeout(resolve, 100))) yield 1;
}
`;

/** Always has calls in flight. It goes on for 300 calls after its transport has changed, and says what it has seen. */
const STEADY_CALLER = `
import { connect } from "cell";
const counter = await connect("counter");
const numbers = [await counter.call("next", [])];
const first = counter.transport;
console.log(first);
let callsLeft = 300;
await Promise.all([1, 2, 3].map(async () => {
  while (counter.transport === first || callsLeft-- > 0) numbers.push(await counter.call("next", []));
}));
const span = (await counter.call("next", [])) - numbers[0];
console.log(counter.transport, new Set(numbers).size === numbers.length && span === numbers.length ? "each once" : "wrong");
`;

/** It does not close its client. */
const SCRIPT = `
import { connect } from "cell";
const counter = await connect("counter");
await counter.call("next", []);
console.log(counter.transport);
`;

/** Packets to instances. On an overloaded machine either handshake may win, so a test drops the one that must not. */
const NEW_TLS = "tcp dport != 9043 tcp flags syn / syn,ack";
const QUIC = "udp dport != { 9042, 9043, 9044 }";

const why = whyNoRouter();

describe.skipIf(why !== undefined)(`two nodes on one Ethernet (${why ?? "root"})`, () => {
  let lan: Lan;
  let cluster: TestCluster;
  let caller: ClusterNode;

  beforeAll(async () => {
    lan = new Lan(2);
    cluster = await TestCluster.start({ server: { host: lan.hosts[0]! }, caller: { host: lan.hosts[1]! } });
    caller = cluster.node("caller");
    await cluster.node("server").deploy("counter", COUNTER);
    await until(
      async () => (await caller.ask<CatalogInstance[]>("lookup", "counter"))[0]?.isTlsFaster,
      "the pings to choose TLS",
    );
  });
  afterAll(async () => {
    using _lan = lan;
    await cluster[Symbol.asyncDispose]();
  });

  async function transportOfCall(env: Record<string, string> = {}): Promise<string | undefined> {
    const { stderr } = await caller.cell(["call", "-v", "counter", "next"], { env });
    return /answered over (.*)/.exec(stderr)?.[1]?.toLowerCase();
  }

  async function startOverTls() {
    using _noQuic = lan.dropping(0, QUIC);
    const running = caller.start(["run", caller.write("steady.ts", STEADY_CALLER)]);
    await running.until(() => running.stdout !== "", "the first call");
    return running;
  }

  test("they call over TLS, unless the caller insists on QUIC", async () => {
    await until(async () => await transportOfCall() === "tls", "a call over TLS");
    expect(await transportOfCall({ CELL_TRANSPORT: "quic" })).toBe("quic");
    await until(async () => (await caller.ok(["route", "counter"])).stdout.includes("tls"), "cell route to show TLS");
  });

  test("a script calls over QUIC where TCP is dropped, and ends by itself", async () => {
    using _wall = lan.dropping(0, NEW_TLS);
    expect((await caller.ok(["run", caller.write("script.ts", SCRIPT)])).stdout).toBe("quic\n");
  });

  test("a caller moves to QUIC when the path begins to lose packets, and each call is made once", async () => {
    const running = await startOverTls();
    using _noNewTls = lan.dropping(0, NEW_TLS);
    // Only the gossip loses packets, and every third one, so that the test is short.
    using _wall = lan.dropping(0, "udp dport 9044 numgen inc mod 3 == 0");
    expect([await running.exited(), running.stdout]).toEqual([0, "tls\nquic each once\n"]);
  });

  test("new callers take QUIC from then on, unless they insist on TLS", async () => {
    await until(async () => await transportOfCall() === "quic", "a call over QUIC");
    expect(await transportOfCall({ CELL_TRANSPORT: "tls" })).toBe("tls");
  });

  test("the open streams of a node that is removed end, over both transports", async () => {
    const streams = ["quic", "tls"].map((transport) =>
      caller.start(["call", "counter", "ticks"], { env: { CELL_TRANSPORT: transport } })
    );
    for (const stream of streams) await stream.until(() => stream.stdout !== "", "the first item");
    // The node does not hear of its removal, so the instance has to end the streams.
    using _noGossip = lan.dropping(1, "udp dport { 9043, 9044 }");
    using _noCalls = lan.dropping(1, "tcp dport 9043");
    using _noAnswers = lan.dropping(0, "meta l4proto { tcp, udp } th dport 9043");
    await cluster.node("server").ok(["members", "remove", "caller"]);
    for (const stream of streams) expect(await stream.exited(), stream.stderr).not.toBe(0);
  });
});
