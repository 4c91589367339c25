import { join } from "node:path";
import { SECOND } from "../../lib/base/mod.ts";
import { AgentHome, type Case, type Measurement, percentile } from "../harness/mod.ts";
import { cpuClockOf } from "./read_process_costs.ts";

const EVENTS = 100_000;
const BATCH = 10_000;
/** The first event is due after this time, and then one each millisecond. */
const LEAD_MS = 65 * SECOND;
const WATCHED_MS = 10 * SECOND;
/** The agent collects the garbage of the publishing meanwhile. */
const SETTLE_MS = 40 * SECOND;

/** 100,000 delayed events on one node. */
export const delays: Case = {
  name: "delays",
  summary: "the agent's CPU while 100,000 delayed events wait, and how late the first 10,000 are",
  needsBinary: true,
  async measure(context) {
    const home = await AgentHome.up(context);
    await home.cell("deploy", join(import.meta.dir, "../services/reminders.ts"));
    const cpuClock = cpuClockOf(await home.agentPid());
    const idleCpu = async (): Promise<number> => {
      await Bun.sleep(SETTLE_MS);
      const before = cpuClock();
      await Bun.sleep(WATCHED_MS);
      return (cpuClock() - before) / (WATCHED_MS / SECOND);
    };
    const without = await idleCpu();
    const startMs = Date.now();
    for (let count = 0; count < EVENTS; count += BATCH) {
      await home.askInstance("reminders@1", "plan", startMs + LEAD_MS + count, BATCH);
    }
    context.progress(`stored ${EVENTS} events in ${Date.now() - startMs} ms`);
    const waiting = await idleCpu();
    await Bun.sleep(startMs + LEAD_MS - Date.now());
    const timersMs = await Promise.all(Array.from({ length: WATCHED_MS / 10 }, (_, index) => timerLateMs(10 * index)));
    const lateMs = await home.askInstance<number[]>("reminders@1", "lateness");
    const late = (share: number): Measurement => ({
      ...{ metric: `late, p${100 * share}`, unit: "ms", value: percentile(lateMs, share), target: { valueMax: 100 } },
      ...{ reference: "a timer at the same time", referenceValue: percentile(timersMs, share) },
    });
    return [
      {
        metric: "CPU while they wait",
        unit: "ms/s",
        value: waiting,
        reference: "without events",
        referenceValue: without,
      },
      late(0.5),
      late(0.99),
    ];
  },
};

async function timerLateMs(waitMs: number): Promise<number> {
  const dueMs = performance.now() + waitMs;
  await Bun.sleep(waitMs);
  return performance.now() - dueMs;
}
