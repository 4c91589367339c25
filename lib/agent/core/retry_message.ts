import { counted, SECOND } from "../../base/mod.ts";
import { isRepeatedFailure } from "./crash_loop.ts";
import type { Effect } from "./effect.ts";
import type { Slot } from "./slot.ts";

/** Returns the log event that reports a slot's failure and when it will be restarted. */
export function retryMessage(
  { id, phase, failures, reason, startAt, hasConflict }: Slot,
  now: number,
  level: "info" | "warn" = "warn",
): Effect {
  const event = { kind: "event", ...id } as const;
  if (hasConflict) {
    return { ...event, level: "error", message: `${reason}; it is started again when that one has ended` };
  }
  const message = `${reason}; it is started again in ${((startAt - now) / SECOND).toFixed(1)} s`;
  if (phase !== "crash-looping") return { ...event, level, message };
  const loop = `crash-looping after ${counted(failures, "failure")}`;
  return { ...event, level: "error", message: `${loop}: ${message}`, isRepeated: isRepeatedFailure(failures) };
}
