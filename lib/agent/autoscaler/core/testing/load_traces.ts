import { seededRandom } from "../../../../base/mod.ts";
import { RPS_TARGET } from "./queue_model.ts";

/** A load over time. */
export interface Trace {
  readonly name: string;
  readonly seconds: number;
  /** The instances that the load needs at their target. */
  needed(second: number): number;
}

/** The length of a plateau. */
export const PLATEAU_SECONDS = 600;

/** Plateaus of ten minutes, one for each level. */
export function plateaus(name: string, levels: readonly number[]): Trace {
  return {
    name,
    seconds: levels.length * PLATEAU_SECONDS,
    needed: (second) => levels[Math.floor(second / PLATEAU_SECONDS)]!,
  };
}

export const STEPS = plateaus("steps", [10, 18, 60, 35, 8, 24]);

/** Up within two minutes, and down within eight. */
export const RAMP: Trace = {
  name: "ramp",
  seconds: 1200,
  needed: (second) => 5 + 55 * Math.max(0, Math.min((second - 120) / 120, 1, (1080 - second) / 480)),
};

/** A period of ten minutes. */
export const SINE: Trace = {
  name: "sine",
  seconds: 1800,
  needed: (second) => 32 - 28 * Math.cos(2 * Math.PI * second / 600),
};

/** Three times the load for half a minute, every seven minutes. */
export const BURSTS: Trace = {
  name: "bursts",
  seconds: 1680,
  needed: (second) => second % 420 >= 200 && second % 420 < 230 ? 30 : 10,
};

export const TRACES: readonly Trace[] = [STEPS, RAMP, SINE, BURSTS];

/** The calls of each second, with the noise of independent arrivals. */
export function callsOf(trace: Trace, seed: number): number[] {
  const random = seededRandom(seed);
  return Array.from({ length: trace.seconds }, (_, second) => {
    const mean = trace.needed(second) * RPS_TARGET;
    const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
    return Math.max(0, Math.round(mean + normal * Math.sqrt(mean)));
  });
}
