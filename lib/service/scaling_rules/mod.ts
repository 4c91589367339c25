/**
 * The scaling rules as people write them, and their bounds. A part of its own, so that the reader of `cell.toml` does not load
 * the autoscaler.
 */
export {
  CPU_TARGET_MAX,
  hasLoadRule,
  isScaling,
  ruleFlaw,
  RULES,
  rulesAfter,
  rulesAfterDeploy,
  type ScalingRules,
} from "./scaling_rules.ts";
export { decodeRules, encodeRules } from "./rule_encoding.ts";
export { minimumAt } from "./scheduled_minimum.ts";
export type { SwapMode } from "./swap_mode.ts";
