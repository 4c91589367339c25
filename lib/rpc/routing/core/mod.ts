/**
 * Picks an instance for a call, and learns from how calls end. The core has no I/O, no clock and no randomness of its own: the
 * pool drives it in a process, `bench/routing_simulator` in the simulator.
 *
 * **The parts.** A `TrackedInstance` is all that one caller knows of one instance: its reports, its measured latency, its
 * penalty for failures and its `CircuitBreaker`. The `Balancer` decides which instances may get calls, and a strategy picks among
 * those. So health, ejection and distance work alike under every strategy.
 *
 * **The set of eligible instances** changes only at a tick or when an instance changes its state. It is decided in this
 * order: 1. `subset.ts`: the instances that this caller connects to at all; 2. `circuit_breaker.ts`,
 * `outlier_detector.ts`, pings: which of them are ejected or unwell; 3. `eligible_instances.ts`: whether so few are
 * left that the others are needed too; 4. `Balancer.reach`: how far away they may be, for strategies that prefer near ones.
 *
 * **Nothing is avoided for ever.** An instance that gets no calls cannot show that it has recovered. So penalties fade,
 * breakers let a trial through, and an instance that has lost every comparison gets a call now and then.
 *
 * **Invariants**, held for every strategy by `strategies/conformance.test.ts`: a pick gives an instance whenever there is
 * one; no weight, report or jump of the clock keeps a healthy instance from calls for good; one seed gives one run.
 * `docs/internals/decisions/0033-callers-balance-by-latency-at-load.md` has the alternatives.
 */
export { Balancer, TICK_MS } from "./balancer.ts";
export type { EjectionReason } from "./circuit_breaker.ts";
export { HashRing } from "./hash_ring.ts";
export {
  type Distance,
  type Health,
  type Outcome,
  PUSH_BACK_MS_MAX,
  type SelfReport,
  TrackedInstance,
} from "./tracked_instance.ts";
export { RetryBudget } from "./retry_budget.ts";
export { STRATEGIES, type StrategyName, strategyNamed } from "./strategies/strategy_table.ts";
export type { StrategyKind } from "./strategies/strategy.ts";
export { bandOf, rankOf, SUBSET_DEFAULT, SUBSET_MAX, subsetFor, subsetOf } from "./subset.ts";
