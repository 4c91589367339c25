import { MINUTE } from "../../../base/mod.ts";

/** The metrics that add up over instances. Latency does not. */
export const METRICS = ["cpu", "inFlight", "rps", "memory", "custom"] as const;
/** Units: cores, calls, calls a second, bytes, and the unit of the service's own method. */
export type Metric = typeof METRICS[number];

/** One number for each metric. */
export type Amounts = Readonly<Record<Metric, number>>;

/** The maximum of a service that names none, unless its minimum is greater. */
export const MAX_DEFAULT = 10;
/** The cooldown of a service that names none. */
export const COOLDOWN_MS_DEFAULT = 1 * MINUTE;

/** The bounds and targets of a service at this moment. */
export interface Policy {
  readonly min: number;
  /** At least `min`. */
  readonly max: number;
  /** `cell scale` has set the number: `min` and `max` are that number. */
  readonly isFixed?: boolean;
  /** Per instance; each above 0. */
  readonly targets: Partial<Amounts>;
  readonly p99Ms?: number | undefined;
  /** The name of the method behind the metric "custom". */
  readonly method?: string | undefined;
  /** Demand has to stay low for this long before instances end. */
  readonly cooldownMs: number;
}

/** The amounts that `amountOf` gives. */
export function amounts(amountOf: (metric: Metric) => number): Amounts {
  return {
    cpu: amountOf("cpu"),
    inFlight: amountOf("inFlight"),
    rps: amountOf("rps"),
    memory: amountOf("memory"),
    custom: amountOf("custom"),
  };
}

/** The sum of a figure over items. */
export function sumOf<T>(items: readonly T[], figureOf: (item: T) => number): number {
  return items.reduce((sum, item) => sum + figureOf(item), 0);
}
