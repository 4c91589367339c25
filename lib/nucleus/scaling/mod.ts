/**
 * The autoscaler's driver in the agent. `lib/autoscaler` decides; this room gives it the reports of the workers and the room of
 * the machine, and hands its number to the supervisor.
 *
 * **Only the rules are stored** (`rule_store.ts`), never the number that the load has led to. After a restart the agent keeps
 * the instances that it finds, and measures anew.
 *
 * **Nothing runs without a scaled service**: no timer in the agent, no sampler in a worker.
 */
export { assertRulesFit, rulesOfRequest } from "./rule_checks.ts";
export { RuleStore } from "./rule_store.ts";
export { ScaledServices } from "./scaled_services.ts";
export { ScalingService } from "./scaling_service.ts";
