/**
 * Picks an instance for each call, and learns from the outcomes. The core has no I/O, clock or randomness of its own:
 * the pool drives it in a real process, and `bench/routing_simulator` in the simulator.
 *
 * **The parts.** A `TrackedInstance` is one caller's state for one instance: its load reports, its measured latency,
 * its failure penalty and its `CircuitBreaker`. The `Balancer` decides which instances may get calls, and a strategy
 * picks among those. So health, ejection and distance work the same under every strategy.
 *
 * **The set of eligible instances** changes only at a tick or when an instance changes its state. It is determined in
 * this order:
 * 1. `subset.ts` selects the instances that this caller connects to.
 * 2. `circuit_breaker.ts`, `outlier_detector.ts` and pings mark instances as ejected or unhealthy.
 * 3. `eligible_instances.ts` adds those back if too few healthy instances are left.
 * 4. `Balancer.reach` limits the distance, for strategies that prefer near instances.
 *
 * **No instance is avoided forever**, because an instance without calls cannot show that it has recovered. So penalties
 * decay, breakers let a trial call through, and an instance that is never picked gets an occasional call.
 *
 * **Invariants**, which `strategies/conformance.story.ts` checks for every strategy: a pick returns an instance whenever
 * there is one; no weight, report or clock jump starves a healthy instance permanently; the same seed gives the same
 * run. `docs/internals/decisions/0033-callers-balance-by-latency-at-load.md` has the alternatives.
 */
export { Balancer, TICK_MS } from "./balancer.ts";
export type { EjectionReason } from "./circuit_breaker.ts";
export { HashRing } from "./hash_ring.ts";
export { type Distance, type Health, PUSH_BACK_MS_MAX, type SelfReport, TrackedInstance } from "./tracked_instance.ts";
export type { Outcome } from "./failure_penalty.ts";
export { RetryBudget } from "./retry_budget.ts";
export { STRATEGIES, type StrategyName, strategyNamed } from "./strategies/strategy_table.ts";
export type { StrategyKind } from "./strategies/strategy.ts";
export { bandOf, rankOf, SUBSET_MAX, subsetFor, subsetOf } from "./subset.ts";
