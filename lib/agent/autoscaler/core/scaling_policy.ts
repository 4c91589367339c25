import { MINUTE } from "../../../base/mod.ts";

/** The metrics that add up over instances. Latency does not. */
export const METRICS = ["cpu", "inFlight", "rps", "memory", "custom"] as const;
/**
 * The name of a metric. The units, in the order of `METRICS`: cores, calls, calls per second, bytes, and the service's
 * own.
 */
export type Metric = typeof METRICS[number];

/** One number for each metric. */
export type Amounts = Readonly<Record<Metric, number>>;

/** The default maximum instance count. A greater minimum raises it. */
export const MAX_DEFAULT = 10;
/** The default of `Policy.cooldownMs`. */
export const COOLDOWN_MS_DEFAULT = 1 * MINUTE;

/** The bounds and targets of a service at this moment. */
export interface Policy {
  readonly min: number;
  /** The maximum instance count; at least `min`. */
  readonly max: number;
  /** Whether `cell scale` has fixed the instance count. `min` and `max` then equal that count. */
  readonly isFixed?: boolean;
  /** The target per instance for each metric; each is above 0. */
  readonly targets: Partial<Amounts>;
  readonly p99Ms?: number | undefined;
  /** The name of the service's method that supplies the value of the metric "custom". */
  readonly method?: string | undefined;
  /** Demand has to stay low for this long before instances end. */
  readonly cooldownMs: number;
}

/** Builds `Amounts` by calling `amountOf` for each metric. */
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
