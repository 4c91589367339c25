import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ScalingReport } from "../../../lib/service/agent_api/mod.ts";
import { reversalsOf } from "../../../lib/agent/autoscaler/core/testing/run_metrics.ts";
import { SECOND } from "../../../lib/base/mod.ts";
import { type Case, ClusterHome, type Measurement } from "../../harness/mod.ts";

const LOAD_SECONDS = 45;
const BURN = `export function work(ms: number): number {
  let turns = 0;
  for (const end = performance.now() + ms; performance.now() < end;) turns++;
  return turns;
}`;

export const scalingNodes: Case = {
  name: "scaling-nodes",
  summary: "three agents keep a service under calls that burn CPU; its instances are counted each second",
  needsBinary: true,
  async measure(context): Promise<Measurement[]> {
    const first = await ClusterHome.up(context);
    const homes = [first, await ClusterHome.up(context), await ClusterHome.up(context)];
    for (const home of homes.slice(1)) await home.cell("join", await first.token());
    const source = first.write("burn", BURN);
    writeFileSync(join(dirname(source), "cell.toml"), '[cell.biology]\ncpu_target = "20%"\n');
    await first.cell("deploy", source, "--keep", "1", "--max", "12");
    const load = first.cell("bench", "burn", "work", "ms=20", "-c", "4", "-d", `${LOAD_SECONDS}s`, "--json");
    const counts: number[] = [];
    let needed = 0;
    for (let second = 0; second < LOAD_SECONDS; second++) {
      const [all, { gauges }] = await Promise.all([
        Promise.all(homes.map((home) => home.instances())),
        first.askInstance<ScalingReport>("nucleus", "scaling", "burn"),
        Bun.sleep(SECOND),
      ]);
      counts.push(all.flat().filter(({ state }) => state !== "draining").length);
      needed = Math.ceil(gauges[0]?.instances ?? 0);
    }
    context.progress(`instances each second: ${counts.join(" ")}`);
    const [{ calls, errors }] = JSON.parse(await load) as [{ calls: number; errors: number }];
    const row = (metric: string, unit: string, value: number, reference: string, referenceValue: number) => (
      { metric, unit, value, reference, referenceValue }
    );
    return [
      { ...row("peak", "instances", Math.max(...counts), "needed at the end", needed), target: { ratioMax: 1.25 } },
      row("until the second instance", "s", counts.findIndex((count) => count > 1), "CPU is ignored at first", 5),
      { ...row("changes of direction", "turns", reversalsOf(counts), "steps of load", 1), target: { ratioMax: 2 } },
      { ...row("failed", "calls", errors, "all calls", calls), target: { valueMax: 0 } },
    ];
  },
};
