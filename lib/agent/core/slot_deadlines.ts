import { SECOND, stopBudget } from "../../base/mod.ts";
import type { CoreOptions } from "./core_options.ts";
import type { Slot } from "./slot.ts";
import type { StepContext } from "./step_context.ts";

/**
 * The action that the supervisor must take when the deadline of a slot (the place of one process of a service) has
 * passed.
 */
export type Due =
  | { readonly kind: "nothing" }
  | { readonly kind: "kill"; readonly reason: string }
  /** Ping the process to check that it is alive. */
  | { readonly kind: "ping" }
  /** Restart a crash-looping slot whose back-off has ended. */
  | { readonly kind: "retry" };

const NOTHING: Due = { kind: "nothing" };

/** Returns the action that is due for a slot now. */
export function dueOf(slot: Slot, context: StepContext): Due {
  const { now, options } = context;
  if (now < slot.deadlineAt(options)) return NOTHING;
  const { startTimeoutMs, drainTimeoutMs } = slot.timeouts;
  switch (slot.phase) {
    case "starting":
      return slot.hasMissedStart(now)
        ? kill(`failed to start: not ready after ${seconds(startTimeoutMs)} (start_timeout)`)
        : NOTHING;
    case "draining":
      return kill(`did not end within ${seconds(stopBudget(drainTimeoutMs).workerMs)}`);
    case "killing":
      return kill(slot.reason ?? "");
    case "crash-looping":
      return { kind: "retry" };
    case "up":
      return dueOfSilence(slot, context);
    case "waiting":
    case "spawning":
    case "held":
      return NOTHING;
  }
}

/**
 * Returns the earliest deadline of the slots. It ignores a waiting slot whose start time has passed, since that slot
 * only waits for its turn to start a process.
 */
export function nextDeadlineAt(slots: Iterable<Slot>, now: number, options: CoreOptions): number {
  let nextAt = Infinity;
  for (const slot of slots) {
    const deadlineAt = slot.deadlineAt(options);
    if (slot.phase !== "waiting" || deadlineAt > now) nextAt = Math.min(nextAt, deadlineAt);
  }
  return nextAt;
}

function dueOfSilence(slot: Slot, context: StepContext): Due {
  const finding = slot.examine(context);
  if (finding === "hung") return kill("hung: no heartbeat and no answer to a ping");
  return finding === "ping" ? { kind: "ping" } : NOTHING;
}

function kill(reason: string): Due {
  return { kind: "kill", reason };
}

function seconds(durationMs: number): string {
  return `${durationMs / SECOND} s`;
}
