import { join } from "node:path";
import { CellError, SECOND } from "../../lib/base/mod.ts";
import {
  AgentHome,
  type Case,
  compare,
  compileBaseline,
  installPeers,
  type Measurement,
  median,
  moleculerCommand,
  percentile,
} from "../harness/mod.ts";
import { cpuClockOf, readCosts, readOwnCosts } from "./read_process_costs.ts";

const INSTANCES = 200;
/** Processes that have just started still compile and collect. */
const SETTLE_MS = 6 * SECOND;
/** The agent's runtime still compiles, and collects the garbage of the deploy. */
const EARLY_WINDOW_MS = 10 * SECOND;
/** One heartbeat of each instance. */
const ROUND_MS = 5 * SECOND;
const ROUNDS = 7;
const MEGABYTE = 1e6;
const INSTANCE_MB_MAX = 12;
const INSTANCE_MB_GOAL = 7;
const AGENT_MB_MAX = 60;
const AGENT_CORE_PERCENT_MAX = 0.5;
const EARLY_CORE_PERCENT_MAX = 2;
const REFERENCE = "idle Moleculer node";

/** Two hundred instances of one service that nobody calls, and the agent that they report to. */
export const crowd: Case = {
  name: "crowd",
  summary:
    `${INSTANCES} idle instances: memory of each, memory and CPU of the agent (Linux; 2 GB free; needs the peers)`,
  needsBinary: true,
  async measure(context) {
    if (process.platform !== "linux") {
      throw new CellError("FAILED_PRECONDITION", "the crowd case reads /proc: Linux only");
    }
    await installPeers(context.progress);
    const listenerBinary = compileBaseline("echo_server.ts", context.resources);
    const home = await AgentHome.up(context);
    context.progress(`deploying ${INSTANCES} instances`);
    await home.cell("deploy", home.writeHello("hello"), "--instances", String(INSTANCES));
    const moleculer = context.resources.start(moleculerCommand("alone"));
    await moleculer.answer();
    const socket = join(context.resources.temporaryDirectory(), "listener.sock");
    const listener = context.resources.start([listenerBinary, socket, "1", "1"]);
    await listener.answer();
    const agent = await home.agentPid();
    await Bun.sleep(SETTLE_MS);

    const instances = await home.pidsUp(INSTANCES);
    const clocks = {
      agent: cpuClockOf(agent),
      instance: () => instances.reduce((sum, pid) => sum + readCosts(pid).cpuMs, 0) / INSTANCES,
      moleculer: cpuClockOf(moleculer.pid),
    };
    const early = await measureWindow(clocks, EARLY_WINDOW_MS);
    const rounds: Shares[] = [];
    for (let round = 0; round < ROUNDS; round++) rounds.push(await measureWindow(clocks, ROUND_MS));

    await assertAllReported(home);
    const eachMb = instances.map((pid) => readCosts(pid).privateBytes / MEGABYTE);
    const ownMb = (pid: number) => readOwnCosts(pid).privateBytes / MEGABYTE;
    const memory = (metric: string, value: number, valueMax: number): Measurement => ({
      ...{ metric, unit: "MB", value, reference: REFERENCE, referenceValue: ownMb(moleculer.pid) },
      target: { valueMax },
    });
    const cpu = (metric: string, of: readonly Shares[], side: keyof Shares, valueMax?: number): Measurement =>
      compare({ ours: of.map((shares) => shares[side]), reference: of.map((shares) => shares.moleculer) }, {
        ...{ metric, unit: "% of a core", reference: REFERENCE },
        ...valueMax !== undefined && { target: { valueMax } },
      });
    return [
      memory(`private memory of an instance, median of ${INSTANCES}`, median(eachMb), INSTANCE_MB_MAX),
      memory(`private memory of an instance, largest of ${INSTANCES}`, percentile(eachMb, 1), INSTANCE_MB_MAX),
      {
        ...memory("private memory of an instance beside the floor", median(eachMb), INSTANCE_MB_GOAL),
        ...{ reference: "Bun program that only listens", referenceValue: ownMb(listener.pid) },
      },
      memory("private memory of the agent", ownMb(agent), AGENT_MB_MAX),
      cpu(`CPU of the agent, ${INSTANCES} instances reporting`, rounds, "agent", AGENT_CORE_PERCENT_MAX),
      cpu("CPU of the agent, just after the deploy", [early], "agent", EARLY_CORE_PERCENT_MAX),
      cpu("CPU of an instance, mean, just after the deploy", [early], "instance"),
    ];
  },
};

/** Shares of one core, in percent. */
type Shares = Record<"agent" | "instance" | "moleculer", number>;

async function measureWindow(clocks: Record<keyof Shares, () => number>, windowMs: number): Promise<Shares> {
  const agent = coreShare(clocks.agent);
  const instance = coreShare(clocks.instance);
  const moleculer = coreShare(clocks.moleculer);
  await Bun.sleep(windowMs);
  return { agent: agent(), moleculer: moleculer(), instance: instance() };
}

/** Reads CPU time now; the result reads it again and gives the share of one core in between, in percent. */
function coreShare(readCpuMs: () => number): () => number {
  const before = readCpuMs();
  const startedAt = performance.now();
  return () => ((readCpuMs() - before) * 100) / (performance.now() - startedAt);
}

/** A crowd that says nothing costs its agent nothing. */
async function assertAllReported(home: AgentHome): Promise<void> {
  await home.pidsUp(INSTANCES);
  const silent = (await home.instances()).filter(({ load }) => load === null);
  if (silent.length === 0) return;
  throw new CellError("INTERNAL", `${silent.length} of ${INSTANCES} instances have not reported, expected heartbeats`);
}
