import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { InstanceSandbox } from "../../lib/service/agent_api/mod.ts";
import { CellError, MIB, SECOND } from "../../lib/base/mod.ts";
import { processEntry } from "../../lib/host/sys/mod.ts";
import {
  AgentHome,
  type Case,
  compare,
  LoadClient,
  type Measurement,
  type Program,
  takeTurns,
} from "../harness/mod.ts";
import { readCosts } from "./read_process_costs.ts";

const STARTS = { warmUps: 1, rounds: 15 };
const LATENCIES = { warmUps: 5, rounds: 21 };
/** A round has as many calls as fit into this time. A busy machine takes a hundred times longer for each. */
const ROUND_MS = 100;
const START_MS_MORE_MAX = 15;
const MEMORY_MIB_MORE_MAX = 1;
const P50_RATIO_MAX = 1.1;

/** By the name of the service: its cell.toml, and the level that it has to get. */
const SIDES = {
  bare: { toml: '[cell.capsid]\nsandbox = "off"\n', level: "none", title: "a bare worker" },
  own: { toml: "", level: "bubblewrap", title: "bubblewrap" },
  landlock: { toml: '[cell.capsid]\nsandbox = "landlock"\n', level: "landlock", title: "Landlock" },
} as const;
type Side = keyof typeof SIDES;
const NAMES = Object.keys(SIDES) as Side[];

/** The same service in each kind of sandbox, beside a bare one under the same agent. */
export const sandbox: Case = {
  name: "sandbox",
  summary: "start, memory and a call in shared memory of sandboxed workers, beside a bare one",
  needsBinary: true,
  async measure(context) {
    const home = await AgentHome.up(context);
    for (const name of NAMES) {
      const file = home.writeHello(name);
      writeFileSync(join(dirname(file), "cell.toml"), SIDES[name].toml);
      await home.cell("deploy", file, "--min", "0");
    }
    const wakers = bySide((name) => home.startClient("wake_client.ts", name));
    for (const name of NAMES) await wakers[name].answer();
    const starts = await takeTurns(STARTS, bySide((name) => () => startOnce(home, name, wakers[name])));
    const clients = bySide((name) => new LoadClient(home.startClient("cell_client.ts", name)));
    for (const name of NAMES) await clients[name].program.answer();
    const p50s = await takeTurns(LATENCIES, bySide((name) => () => p50Micros(clients[name])));
    for (const name of NAMES) clients[name].assertTransport("shm");
    return NAMES.filter((name) => name !== "bare").flatMap((name) => {
      const about = (metric: string, unit: string) => ({
        metric: `${metric}: ${SIDES[name].title}`,
        unit,
        reference: SIDES.bare.title,
      });
      const of = (figure: keyof Start) => ({
        ours: starts[name].map((start) => start[figure]),
        reference: starts.bare.map((start) => start[figure]),
      });
      return [
        atMostMore(compare(of("ms"), about("first answer", "ms")), START_MS_MORE_MAX),
        atMostMore(compare(of("mib"), about("private memory", "MiB")), MEMORY_MIB_MORE_MAX),
        compare({ ours: p50s[name], reference: p50s.bare }, {
          ...about("p50 of a call", "us"),
          target: { ratioMax: P50_RATIO_MAX },
        }),
      ];
    });
  },
};

interface Start {
  readonly ms: number;
  /** Of the worker and bubblewrap's processes. */
  readonly mib: number;
}

/** Wakes a service of which nothing runs. Throws if it got another sandbox than its name says. */
async function startOnce(home: AgentHome, name: Side, waker: Program): Promise<Start> {
  await home.cell("scale", name, "0");
  const { p50Micros } = await waker.ask({ calls: 1 }) as { p50Micros: number };
  const isIts = ({ instance }: { instance: string }): boolean => instance.startsWith(`${name}@`);
  const level = (await home.askInstance<InstanceSandbox[]>("nucleus", "sandboxes")).find(isIts)?.level;
  if (level !== SIDES[name].level) {
    throw new CellError("FAILED_PRECONDITION", `${name}: expected ${SIDES[name].level}, found ${level}`);
  }
  const agent = await home.agentPid();
  let first = processEntry((await home.instances()).find(isIts)!.pid!)!;
  while (first.parent !== agent) first = processEntry(first.parent)!;
  return { ms: p50Micros / 1000, mib: readCosts(first.pid).privateBytes / MIB };
}

async function p50Micros(client: LoadClient): Promise<number> {
  const callsPerSecond = await client.callsPerSecond(1, ROUND_MS);
  return (await client.latency(Math.ceil(callsPerSecond * ROUND_MS / SECOND) + 1)).p50Micros;
}

function bySide<T>(make: (name: Side) => T): Record<Side, T> {
  return Object.fromEntries(NAMES.map((name) => [name, make(name)])) as Record<Side, T>;
}

function atMostMore(measurement: Measurement, more: number): Measurement {
  return { ...measurement, target: { valueMax: Number((measurement.referenceValue + more).toFixed(1)) } };
}
