import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import { type ClusterNode, Lan, TestCluster, until, whyNoRouter } from "../harness/mod.ts";

const COUNTER = `
let count = 0;
export async function next(): Promise<number> {
  const own = ++count;
  await new Promise((resolve) => setTimeout(resolve, 5));
  return own;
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
    await until(async () => await transportOfCall() === "tls", "a call over TLS");
  });
  afterAll(async () => {
    using _lan = lan;
    await cluster[Symbol.asyncDispose]();
  });

  async function transportOfCall(env: Record<string, string> = {}): Promise<string | undefined> {
    const { stderr } = await caller.cell(["call", "-v", "counter", "next"], { env });
    return /answered over (.*)/.exec(stderr)?.[1]?.toLowerCase();
  }

  /** The server's machine drops the incoming packets that an nftables expression matches. */
  function dropping(packets: string): Disposable {
    const [ip = "", ...onServer] = lan.hosts[0]!.command.slice(0, -1);
    const nft = (input: string) => void execFileSync(ip, [...onServer, "nft", "-f", "-"], { input });
    nft(`table ip wall {\n chain in {\n type filter hook input priority 0\n ${packets} drop\n }\n}`);
    return { [Symbol.dispose]: () => nft("delete table ip wall") };
  }

  test("they call over TLS, unless the caller insists on QUIC", async () => {
    expect(await transportOfCall({ CELL_TRANSPORT: "quic" })).toBe("quic");
    await until(async () => (await caller.ok(["route", "counter"])).stdout.includes("tls"), "cell route to show TLS");
  });

  test("a script calls over QUIC where TCP is dropped, and ends by itself", async () => {
    using _wall = dropping("tcp dport != 9043 tcp flags syn / syn,ack");
    expect((await caller.ok(["run", caller.write("script.ts", SCRIPT)])).stdout).toBe("quic\n");
  });

  test("a caller moves to QUIC when the path begins to lose packets, and each call is made once", async () => {
    const running = await until(async () => {
      const started = caller.start(["run", caller.write("steady.ts", STEADY_CALLER)]);
      await started.until(() => started.stdout !== "", "the first call");
      if (started.stdout === "tls\n") return started;
      // On an overloaded machine QUIC may win the race of the handshakes.
      await started.kill();
      return undefined;
    }, "a caller over TLS");
    // Only the gossip loses packets, and every third one, so that the test is short.
    using _wall = dropping("udp dport 9044 numgen inc mod 3 == 0");
    expect([await running.exited(), running.stdout]).toEqual([0, "tls\nquic each once\n"]);
    expect(await transportOfCall()).toBe("quic");
    expect(await transportOfCall({ CELL_TRANSPORT: "tls" })).toBe("tls");
  });
});
