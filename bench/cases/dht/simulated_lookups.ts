import { readFileSync } from "node:fs";
import { MINUTE } from "../../../lib/base/mod.ts";
import { SimulatedDht } from "../../../lib/dht/core/testing/simulated_dht.ts";
import {
  type Figures,
  measureLookups,
  quantile,
  successAmongSybils,
} from "../../../lib/dht/core/testing/measure_lookups.ts";
import type { Case, Measurement, Target } from "../../harness/mod.ts";

/** A file with a square of round trips in milliseconds, a line for each site. */
const TRACE_VARIABLE = "CELL_BENCH_TRACE";
const OPERATIONS = 1_000;
const SYBIL_KEYS = 20;
const FAULTS = { loss: 0.05, natShare: 0.1, silentShare: 0.1 };

/** How each figure is read, and its unit. */
const FIGURES = {
  "found": ["%", ({ success }) => 100 * success],
  "hops p50": ["", ({ hops }) => quantile(hops, 0.5)],
  "get p50": ["ms", ({ getMs }) => quantile(getMs, 0.5)],
  "get p95": ["ms", ({ getMs }) => quantile(getMs, 0.95)],
  "put p50": ["ms", ({ putMs }) => quantile(putMs, 0.5)],
  "put p95": ["ms", ({ putMs }) => quantile(putMs, 0.95)],
  "of the 20 nearest reached": ["%", ({ coverage }) => 100 * coverage],
  "queries a get": ["", ({ getQueries }) => quantile(getQueries, 0.5)],
  "busiest node / mean": ["", ({ loadSpread }) => loadSpread],
} satisfies Record<string, [string, (figures: Figures) => number]>;

type Figure = keyof typeof FIGURES;

function rows(
  setting: string,
  ours: Figures,
  [reference, other]: [string, Figures],
  targets: { [Name in Figure]?: Target },
) {
  return Object.entries(FIGURES).map(([name, [unit, read]]): Measurement => {
    const target = targets[name as Figure];
    return {
      metric: `${setting}: ${name}`,
      unit,
      value: read(ours),
      reference,
      referenceValue: read(other),
      ...(target && { target }),
    };
  });
}

function readTrace(progress: (message: string) => void): number[][] | undefined {
  const path = process.env[TRACE_VARIABLE];
  if (!path) return void progress(`${TRACE_VARIABLE} names no trace: round trips are long-tailed around 100 ms`);
  return readFileSync(path, "utf8").trim().split("\n").map((line) => line.trim().split(/\s+/).map(Number));
}

/** Ten thousand nodes in virtual time. It takes 2 GB. */
export const dhtLookups: Case = {
  name: "dht-lookups",
  summary: "success, hops and times of puts and gets among 10,000 simulated nodes, beside 100",
  needsBinary: false,
  async measure({ progress }) {
    const roundTrips = readTrace(progress);
    const among = (count: number) =>
      measureLookups(new SimulatedDht({ seed: 1, roundTrips }).settle(count), OPERATIONS);
    return rows("10,000 nodes", among(10_000), ["100 nodes", among(100)], {
      "found": { valueMin: 99.9 },
      "hops p50": { valueMax: 5 },
      "get p50": { valueMax: 300 },
      "get p95": { valueMax: 1_000 },
      "put p50": { valueMax: 1_000 },
      "put p95": { valueMax: 2_000 },
    });
  },
};

/** The same while nodes come and go. */
export const dhtChurn: Case = {
  name: "dht-churn",
  summary: "the same among 10,000 simulated nodes with sessions of 15 minutes, beside 1,000 calm ones",
  needsBinary: false,
  async measure({ progress }) {
    const setting = { seed: 1, roundTrips: readTrace(progress) };
    const calm = measureLookups(new SimulatedDht(setting).settle(1_000), OPERATIONS);
    const churned = measureLookups(new SimulatedDht(setting).settleInChurn(10_000, 15 * MINUTE), OPERATIONS);
    return rows("15-minute sessions", churned, ["1,000 calm nodes", calm], { found: { valueMin: 99 } });
  },
};

/** A thousand nodes with every fault at once. */
export const dhtFaults: Case = {
  name: "dht-faults",
  summary: "1,000 simulated nodes with loss, NAT, silent nodes and sessions of 60 down to 5 minutes",
  needsBinary: false,
  async measure({ progress }) {
    const setting = { seed: 1, roundTrips: readTrace(progress) };
    const calm = measureLookups(new SimulatedDht(setting).settle(1_000), OPERATIONS);
    return [60, 15, 5].flatMap((minutes) => {
      const dht = new SimulatedDht({ ...setting, ...FAULTS }).settleInChurn(1_000, minutes * MINUTE);
      return rows(`${minutes}-minute sessions`, measureLookups(dht, OPERATIONS), ["calm", calm], {});
    });
  },
};

/** A thousand nodes under attack. */
export const dhtSybils: Case = {
  name: "dht-sybils",
  summary: "gets that succeed among 1,000 simulated nodes with 1, 5 and 10 sybils for each honest node near the key",
  needsBinary: false,
  async measure() {
    const found = (factor: number, ids: "chosen" | "ground") =>
      100 * successAmongSybils(new SimulatedDht({ seed: 1 }).settle(1_000), factor, ids, SYBIL_KEYS);
    const referenceValue = found(0, "chosen");
    return (["chosen", "ground"] as const).flatMap((ids) =>
      [1, 5, 10].map((factor) => (
        {
          metric: `${factor} x, ${ids} ids: found`,
          unit: "%",
          value: found(factor, ids),
          reference: "no sybils",
          referenceValue,
        }
      ))
    );
  },
};
