import { expect, test } from "bun:test";
import { inSoak, lacksTools } from "../../lib/base/testing/mod.ts";
import { BINARY } from "../harness/mod.ts";
import { mainThreadMicrosOf, ShmMachine, type Transport, TRANSPORTS } from "./harness/mod.ts";

/** On one core whoever spins keeps the other one from what it waits for. */
const ON_ONE_CORE = { command: ["taskset", "-c", "0", BINARY] };
const CALLS_PER_ROUND = 500;
/** Until all that is called is compiled as well as it will be: calls before that take several times as long. */
const WARM_UP_CALLS = 20_000;
/** The best of so many is what counts: a hypervisor that takes the core away is seen as CPU time of whoever had it. */
const ROUNDS = 8;
/** More CPU time for a call than this many times the Unix socket's would be spinning. */
const RATIO_MAX = 2;

// taskset(1) is part of util-linux; elsewhere a process cannot be kept on one core.
const isPossible = process.platform === "linux" && !lacksTools("taskset");

/** Starts a server and a client that is connected to it, both on one core. */
async function startPair(machine: ShmMachine) {
  const processes = await Promise.all(["target", "caller"].map((file) => machine.run(file, file, ON_ONE_CORE)));
  const control = await machine.control("caller");
  await control.call("open", ["target", 1]);
  return { control, pids: processes.map(({ pid }) => pid) };
}

test.skipIf(!isPossible).each(TRANSPORTS)(
  "client and server on one core answer each other, over %s",
  async (transport) => {
    await using machine = new ShmMachine(transport);
    const { control } = await startPair(machine);
    expect(await control.call("callEach", [CALLS_PER_ROUND])).toBe(CALLS_PER_ROUND);
    expect(await control.call("echoEach", [2 ** 20])).toBe(1);
    await control.call("beginFlood", [64]);
    expect(await control.call("callEach", [200])).toBe(200);
    await control.call("endFlood", []);
  },
);

async function microsPerCall(transport: Transport): Promise<number> {
  await using machine = new ShmMachine(transport);
  const { control, pids } = await startPair(machine);
  await control.call("callEach", [WARM_UP_CALLS]);
  const used = (): number => pids.reduce((sum, pid) => sum + mainThreadMicrosOf(pid), 0);
  const rounds: number[] = [];
  while (rounds.length < ROUNDS) {
    const before = used();
    await control.call("callEach", [CALLS_PER_ROUND]);
    rounds.push((used() - before) / CALLS_PER_ROUND);
  }
  return Math.min(...rounds);
}

const testCpuTime = isPossible && TRANSPORTS.length === 2 ? inSoak : test.skip;

testCpuTime("shared memory needs no more CPU time for a call on one core", async () => {
  const uds = await microsPerCall("uds");
  const shm = await microsPerCall("shm");
  expect(shm, `${shm} us of CPU time for a call, ${uds} us over the Unix socket`).toBeLessThan(RATIO_MAX * uds);
});
