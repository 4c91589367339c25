import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { KIB, MIB, MINUTE, SECOND } from "../../../lib/base/mod.ts";
import { type Case, type CaseContext, ClusterHome, type Measurement, median } from "../../harness/mod.ts";
import { cpuClockOf } from "../read_process_costs.ts";
import { rowsSource } from "./data_cluster.ts";

const [FEW, MANY] = [20, 200];
/** One command deploys so many new services, which keeps it within its time limit. */
const BATCH = 20;
const SETTLE_MS = MINUTE;
/** It includes the work that follows the longest rest of a folder. */
const IDLE_MS = 2 * MINUTE;
const DEPLOYS = 3;
/** The backup and the new owner go on working for some seconds after a deploy. */
const AFTER_DEPLOY_MS = 10 * SECOND;

interface Costs {
  readonly corePercent: number;
  readonly residentMib: number;
  /** Without the idle share. */
  readonly deploySeconds: number;
}

/** The agent of one machine with a backup, first among a few idle services with `[cell.data]`, and then among many. */
export const idleServices: Case = {
  name: "data-idle",
  summary: `the agent among ${MANY} idle services with data in a backup: CPU, memory and one deploy (4 GB free)`,
  needsBinary: true,
  async measure(context) {
    const home = await ClusterHome.up(context);
    await home.cell("backup", "--to", context.resources.temporaryDirectory());
    const app = context.resources.temporaryDirectory();
    writeFileSync(join(app, "cell.toml"), '[app]\nname = "idle"\n');
    await addServices(context, home, app, 0, FEW);
    const few = await measureCosts(home, app);
    await addServices(context, home, app, FEW, MANY);
    const many = await measureCosts(home, app);
    const row = (metric: string, unit: string, key: keyof Costs): Measurement => (
      { metric, unit, value: many[key], reference: `among ${FEW}`, referenceValue: few[key] }
    );
    return [
      { ...row(`CPU of the agent among ${MANY}`, "% of a core", "corePercent"), target: { valueMax: 3 } },
      { ...row(`resident memory of the agent among ${MANY}`, "MiB", "residentMib"), target: { valueMax: 150 } },
      { ...row(`CPU of the agent for one deploy among ${MANY}`, "s", "deploySeconds"), target: { ratioMax: 1.2 } },
    ];
  },
};

async function addServices(
  context: CaseContext,
  home: ClusterHome,
  app: string,
  from: number,
  to: number,
): Promise<void> {
  for (let number = from + 1; number <= to; number++) {
    const folder = join(app, `rows${number}`);
    mkdirSync(folder);
    writeFileSync(join(folder, "cell.toml"), "[cell.data]\n");
    writeFileSync(join(folder, `rows${number}.ts`), rowsSource(""));
    if (number % BATCH !== 0 && number < to) continue;
    context.progress(`deploying ${number} of ${to} services`);
    await home.cell("deploy", app);
  }
}

async function measureCosts(home: ClusterHome, app: string): Promise<Costs> {
  const pid = await home.agentPid();
  const cpuMs = cpuClockOf(pid);
  await Bun.sleep(SETTLE_MS);
  const idleFromMs = cpuMs();
  await Bun.sleep(IDLE_MS);
  const idleShare = (cpuMs() - idleFromMs) / IDLE_MS;
  const residentKib = Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]);
  const deploysMs: number[] = [];
  for (let round = 0; round < DEPLOYS; round++) {
    appendFileSync(join(app, "rows1", "rows1.ts"), `console.log(${round});\n`);
    const [fromMs, beganMs] = [cpuMs(), performance.now()];
    await home.cell("deploy", join(app, "rows1"));
    await Bun.sleep(AFTER_DEPLOY_MS);
    deploysMs.push(cpuMs() - fromMs - idleShare * (performance.now() - beganMs));
  }
  return {
    corePercent: 100 * idleShare,
    residentMib: residentKib * KIB / MIB,
    deploySeconds: median(deploysMs) / SECOND,
  };
}
