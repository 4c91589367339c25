import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../../lib/base/mod.ts";
import type { RoutingOptions } from "../../../lib/rpc/routing/mod.ts";
import { AgentHome, type Case, type CaseContext, compare, type Measurement, type Target } from "../../harness/mod.ts";
import { type PacedAnswer, SLOW_MS } from "../../load/paced.ts";

const MOODY = readFileSync(join(import.meta.dir, "../../services/misbehaving_greeter.ts"), "utf8");
const ROUNDS = 7;
const CALLS_PER_SECOND = 5_000;
/** A client calls for this long before anything happens, so that it is connected to all instances. */
const WARM_UP_MS = 1.5 * SECOND;
const POLL_MS = 20;
const REFERENCE = "round-robin without hedging";
const SIDES = { ours: {}, reference: { strategy: "round-robin", hedge: false } } as const satisfies {
  [side: string]: RoutingOptions;
};

type Answers = { [side in keyof typeof SIDES]: PacedAnswer[] };

/** A fault that hits the instances while a client calls. */
interface Incident {
  readonly instances: number;
  readonly lastsMs: number;
  /** Gives what undoes it. */
  happen(home: AgentHome, pids: readonly number[]): Promise<() => Promise<void>>;
}

export const routingFaults: Case = {
  name: "routing-faults",
  summary: "8 instances: one stopped, one burning CPU, one failing fast; 5,000 calls/s",
  needsBinary: true,
  async measure(context) {
    const answers = await underLoad(context, {
      instances: 8,
      lastsMs: 4 * SECOND,
      async happen(home, pids) {
        const become = (...moods: string[]) =>
          Promise.all(moods.map((mood, index) => home.askInstance(`hello@${index + 2}`, "become", mood)));
        await become("burning", "failing");
        const resume = stop(pids[0]!);
        return () => resume().then(() => become("well", "well")).then(() => {});
      },
    });
    return [
      figure(answers, "p50", "ms", ({ p50Ms }) => p50Ms),
      figure(answers, "p99", "ms", ({ p99Ms }) => p99Ms),
      figure(answers, "p99.9", "ms", ({ p999Ms }) => p999Ms),
      figure(answers, "failed of 20,000 calls", "calls", ({ failed }) => failed),
    ];
  },
};

export const routingKill: Case = {
  name: "routing-kill",
  summary: "the second in which one of three instances is killed; 5,000 idempotent calls/s",
  needsBinary: true,
  async measure(context) {
    // One instance that is killed five times is a crash loop.
    let turn = 0;
    const happen: Incident["happen"] = (_, pids) => {
      process.kill(pids[turn++ % pids.length]!, "SIGKILL");
      return Promise.resolve(() => Promise.resolve());
    };
    const answers = await underLoad(context, { instances: 3, lastsMs: 1 * SECOND, happen });
    const failed = (side: PacedAnswer[]): number => side.reduce((sum, answer) => sum + answer.failed, 0);
    return [figure(answers, "p99.9 of that second", "ms", ({ p999Ms }) => p999Ms, { valueMax: 50 }), {
      metric: `failed in ${ROUNDS} runs`,
      unit: "calls",
      value: failed(answers.ours),
      reference: REFERENCE,
      referenceValue: failed(answers.reference),
      target: { valueMax: 0 },
    }];
  },
};

export const routingStall: Case = {
  name: "routing-stall",
  summary: "one of three instances is stopped for 4 s; 5,000 calls/s, with and without hedging",
  needsBinary: true,
  async measure(context) {
    const incident: Incident = { instances: 3, lastsMs: 4 * SECOND, happen: (_, [pid]) => Promise.resolve(stop(pid!)) };
    const slowShare = ({ slow, calls }: PacedAnswer): number => 100 * slow / calls;
    const metric = `calls slower than ${SLOW_MS} ms`;
    const hedged = await underLoad(context, incident);
    const unhedged = await underLoad(context, incident, { hedge: false });
    return [
      figure(hedged, metric, "%", slowShare, { valueMax: 0.1 }),
      figure(unhedged, `${metric}, not hedged`, "%", slowShare, { valueMax: 0.1 }),
    ];
  },
};

export const routingUniform: Case = {
  name: "routing-uniform",
  summary: "throughput of two equal instances that compute, beside round-robin",
  needsBinary: true,
  async measure(context) {
    const home = await deployed(context, 2);
    const rate = async (strategy: string): Promise<number> => {
      const printed = await home.cell("bench", "hello", "work", "-c", "64", "--strategy", strategy, "--json");
      return (JSON.parse(printed) as [{ callsPerSecond: number }])[0].callsPerSecond;
    };
    const rates = { ours: [] as number[], reference: [] as number[] };
    for (let round = 0; round < ROUNDS; round++) {
      rates.ours.push(await rate("adaptive"));
      rates.reference.push(await rate("round-robin"));
    }
    const about = { metric: "calls answered with 64 in flight", unit: "calls/s", reference: "round-robin" };
    return [compare(rates, { ...about, target: { ratioMin: 0.99 } })];
  },
};

async function deployed(context: CaseContext, instances: number): Promise<AgentHome> {
  const home = await AgentHome.up(context);
  await home.cell("deploy", home.write("hello", MOODY), "--instances", String(instances));
  return home;
}

/** Each round has a client of its own, which knows nothing of the round before. */
async function underLoad(
  context: CaseContext,
  incident: Incident,
  ours: RoutingOptions = SIDES.ours,
): Promise<Answers> {
  const home = await deployed(context, incident.instances);
  const answers: Answers = { ours: [], reference: [] };
  for (let round = 0; round < ROUNDS; round++) {
    for (const [side, routing] of [["ours", ours], ["reference", SIDES.reference]] as const) {
      const client = home.startClient("paced_client.ts", "hello", JSON.stringify(routing));
      await client.answer();
      const pids = await allUp(home, incident.instances);
      await client.ask({ callsPerSecond: CALLS_PER_SECOND });
      await Bun.sleep(WARM_UP_MS);
      await client.ask({ stop: true });
      await client.ask({ callsPerSecond: CALLS_PER_SECOND });
      const undo = await incident.happen(home, pids);
      await Bun.sleep(incident.lastsMs);
      const [answer] = await Promise.all([client.ask({ stop: true }), undo()]);
      answers[side].push(answer as PacedAnswer);
    }
  }
  await home.cell("down");
  return answers;
}

async function allUp(home: AgentHome, count: number): Promise<number[]> {
  const deadline = performance.now() + 20 * SECOND;
  const isUp = async (): Promise<boolean> =>
    (await home.instances()).filter(({ state }) => state === "up").length === count;
  while (performance.now() < deadline && !await isUp()) await Bun.sleep(POLL_MS);
  return await home.pidsUp(count);
}

/** Stops a process; gives what lets it go on. */
function stop(pid: number): () => Promise<void> {
  process.kill(pid, "SIGSTOP");
  return () => Promise.resolve(void process.kill(pid, "SIGCONT"));
}

function figure(
  { ours, reference }: Answers,
  metric: string,
  unit: string,
  of: (answer: PacedAnswer) => number,
  target?: Target,
): Measurement {
  const rounds = { ours: ours.map(of), reference: reference.map(of) };
  return compare(rounds, { metric, unit, reference: REFERENCE, ...(target && { target }) });
}
