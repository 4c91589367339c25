import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import { until } from "../harness/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

const SERVICE = `export function greet(): string { return "Hello"; }`;

describe.skipIf(process.platform !== "linux")("an idle instance", () => {
  let machine: NodeMachine;

  beforeAll(async () => {
    machine = await NodeMachine.up({ heartbeat: "200ms" });
    machine.write("cell.toml", "[cell.biology]\nmin_replicas = 1\nmax_replicas = 2\ncpu_target = '70%'\n");
    await machine.deploy("quiet", SERVICE);
    await machine.ok(["scale", "quiet", "1"]);
  });

  afterAll(() => machine[Symbol.asyncDispose]());

  const instance = async () => (await machine.instances("quiet"))[0]!;

  /** How often the agent's method was called. */
  async function callsOf(method: string): Promise<number> {
    const client = createClient(await dialUnix(join(machine.home, "run", "nucleus.sock")));
    try {
      return (await client.stats()).methods[method]!.calls;
    } finally {
      await client.close();
    }
  }

  /** Waits until the agent has got more heartbeats without a call than an instance may miss. */
  async function untilBeatsWithoutCalls(): Promise<void> {
    await until(async () => {
      const before = await callsOf("heartbeat");
      const shares = new Set<number | undefined>();
      await until(async () => shares.add((await instance()).load?.cpuShare).size > 5, "five heartbeats");
      return await callsOf("heartbeat") === before;
    }, "heartbeats that are no calls");
  }

  test("stays up and reports its load without calling the agent", async () => {
    await untilBeatsWithoutCalls();
    expect(await instance()).toMatchObject({ state: "up", restarts: 0, load: { calls: 0 } });
  });

  test("reports a call, and is silent again", async () => {
    await machine.call("quiet", "greet");
    await untilBeatsWithoutCalls();
    expect((await instance()).load).toMatchObject({ calls: 1, callsPerSecond: 0 });
  });

  test("is the only one that can offer its page", async () => {
    await using nucleus = await connectToAgent();
    await expect(nucleus.offerHeartbeatPage("quiet@1", 0)).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });

  test("goes over to the next agent", async () => {
    const { pid } = await instance();
    process.kill((await machine.status()).pid, "SIGKILL");
    await until(async () => (await machine.cell(["up"])).exit === 0 && (await instance()).load !== null, "a report");
    await untilBeatsWithoutCalls();
    expect(await instance()).toMatchObject({ pid, state: "up" });
  });

  test("is replaced when it hangs", async () => {
    const { pid } = await instance();
    process.kill(pid!, "SIGSTOP");
    await machine.untilInstances("quiet", "another process", ([one]) => one?.state === "up" && one.pid !== pid);
    await untilBeatsWithoutCalls();
  });

  test("learns that the autoscaler wants reports", async () => {
    const before = await callsOf("reportLoad");
    await machine.ok(["scale", "quiet", "--auto"]);
    await until(async () => await callsOf("reportLoad") > before, "a report for the autoscaler");
  });
});
