import { meanOverCalls, simulateGlobe } from "../../../lib/agent/autoscaler/core/testing/globe_simulation.ts";
import { HOUR, MINUTE, SECOND } from "../../../lib/base/mod.ts";
import { FAR_MS, FarCaller } from "../../../test/cluster/vivaldi/far_caller_fixture.ts";
import { whyNoWan } from "../../../test/harness/mod.ts";
import { type Case, type Measurement, median } from "../../harness/mod.ts";
import { dayScenario } from "../../near/scenario.ts";

/** Under steady demand, the replicas have this long to find their places. */
const SETTLING_MS = 30 * MINUTE;
/** The far caller calls for this long, and counts as served nearby below `NEAR_MS`. */
const CALLING_MS = 45 * SECOND;
const NEAR_MS = 5;

export const nearGlobe: Case = {
  name: "near-globe",
  summary: "simulated: demand goes round the globe in a day, and stands still for an hour",
  needsBinary: false,
  measure({ progress }): Promise<Measurement[]> {
    const scenario = dayScenario();
    progress(`${scenario.nodes} nodes of a ${scenario.isMeasured ? "measured" : "generated"} matrix`);
    const day = simulateGlobe(scenario);
    const { changesAtMs } = simulateGlobe({ ...scenario, durationMs: SETTLING_MS + HOUR, dayMs: Infinity });
    const mean = { metric: "mean round trip of a call", unit: "ms", value: meanOverCalls(day, "nearMs") };
    return Promise.resolve([
      { ...mean, reference: "best placement", referenceValue: meanOverCalls(day, "bestMs"), target: { ratioMax: 1.3 } },
      { ...mean, reference: "without near", referenceValue: meanOverCalls(day, "keptMs") },
      {
        metric: "starts and ends in an hour of steady demand",
        unit: "changes",
        value: changesAtMs.filter((atMs) => atMs > SETTLING_MS).length,
        reference: "in a day of moving demand",
        referenceValue: day.changesAtMs.length,
        target: { valueMax: 0 },
      },
    ]);
  },
};

export const nearSites: Case = {
  name: "near-sites",
  summary: `two agents ${FAR_MS} ms apart: how soon a far caller is served on its own node`,
  needsBinary: true,
  async measure({ progress }): Promise<Measurement[]> {
    const why = whyNoWan();
    if (why !== undefined) {
      progress(`skipped: ${why}`);
      return [];
    }
    await using sites = await FarCaller.start();
    const rounds: { endMs: number; p50Ms: number }[] = [];
    let failures = 0;
    for (const beganAtMs = performance.now(); performance.now() - beganAtMs < CALLING_MS;) {
      const answers = await sites.calls().catch(() => void failures++);
      if (answers) rounds.push({ endMs: performance.now() - beganAtMs, p50Ms: median(answers.map(({ ms }) => ms)) });
    }
    const lastFar = rounds.findLast(({ p50Ms }) => p50Ms >= NEAR_MS);
    return [
      {
        metric: `until the p50 stays below ${NEAR_MS} ms`,
        unit: "s",
        value: (lastFar?.endMs ?? 0) / SECOND,
        reference: "time of calling",
        referenceValue: CALLING_MS / SECOND,
        target: { valueMax: 30 },
      },
      {
        metric: "p50 at the end",
        unit: "ms",
        value: rounds.at(-1)!.p50Ms,
        reference: "at the start",
        referenceValue: rounds[1]!.p50Ms,
        target: { valueMax: NEAR_MS },
      },
      {
        metric: "rounds with a failed call",
        unit: "rounds",
        value: failures,
        reference: "all rounds",
        referenceValue: rounds.length + failures,
        target: { valueMax: 0 },
      },
    ];
  },
};
