import { counted, onNode } from "../../lib/base/mod.ts";
import type { SettleOptions } from "../../lib/deploy/model/mod.ts";
import { settleOnNode, settleRelease, upText } from "../../lib/deploy/rollout/mod.ts";
import type { KeepAnswer } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { printingContext, type PrintOptions } from "./print_event.ts";

/**
 * Shows the roll-out of a release that reuses earlier code. Returns a description of the instances, or undefined if the
 * caller has nothing left to print. Throws if the release fails.
 */
export async function showRelease(
  agent: AgentClient,
  answer: KeepAnswer,
  isKept: boolean,
  options: SettleOptions & PrintOptions,
): Promise<string | undefined> {
  const context = printingContext(agent, options);
  if (isKept) {
    const kept = await settleRelease(context, answer, options);
    return kept === undefined || options.json ? undefined : upText(kept);
  }
  const state = await settleOnNode(context, answer, options);
  if (state === undefined || options.json) return undefined;
  return `${state.isStopped ? "stopped" : `${counted(state.up, "instance")} up`}${onNode(options.on)}`;
}
