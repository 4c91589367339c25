import type { ReleaseTimeouts } from "./core_options.ts";

/**
 * How new instances take the place of old ones: "beside" them, or "after" their end, for what only one process can have.
 * "auto" is beside them until that proves impossible.
 */
export type SwapMode = "auto" | "beside" | "after";

/** What is wanted of one service: what `state.db` says. */
export interface ServiceSpec {
  readonly name: string;
  /** How many instances of each active release `cell scale` asked for. */
  readonly replicas: number;
  /** The number that the active releases keep while a candidate that came with another number is on trial. */
  readonly replicasBeforeTrial?: number | undefined;
  /** Idle instances above this many stop; never more than `replicas`. */
  readonly minReplicas: number;
  /** How long an instance above the minimum may have nothing to do. */
  readonly idleMs: number;
  /** Nothing of it runs but a candidate, which was deployed after the stop. */
  readonly stopped: boolean;
  readonly swap: SwapMode;
  /** The autoscaler sets the number; `replicas` is only its start. */
  readonly isScaled?: boolean;
  /** By number, ascending. */
  readonly releases: readonly ReleaseSpec[];
}

/** The autoscaler's advice for a service. */
export interface ScalingAdvice {
  /** How many instances of each active release. */
  readonly count: number;
  /** Idleness may not take the number below this. */
  readonly least: number;
  /** By the number of the instance. The slowest one ends first. */
  readonly latenciesMs: ReadonlyMap<number, number>;
}

/** One version of a service's code. */
export interface ReleaseSpec {
  readonly number: number;
  readonly role: "active" | "candidate";
  /** An old species of a kept service. It does not count among the service's instances. @default false */
  readonly isOld?: boolean;
  /** All its instances end when it has had no calls for `idleMs`, whatever the minimum is. @default false */
  readonly maySleep?: boolean;
  /** Of a candidate: the numbers of the active releases that stay when it becomes active. It replaces the others. */
  readonly beside: readonly number[];
  /** Of a candidate that replaces others: how long both run side by side before the old ones go. */
  readonly observeMs: number;
  /** Present while none of its instances may start, because of a `before_release`. With a failure none will. */
  readonly blocked?: { readonly failure?: string } | undefined;
  /** @default DEFAULT_TIMEOUTS */
  readonly timeouts?: ReleaseTimeouts;
}
