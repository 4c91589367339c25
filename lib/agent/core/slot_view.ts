import { isCrashLoop } from "./crash_loop.ts";
import type { Slot } from "./slot.ts";
import type { InstanceView } from "./status_view_types.ts";

/** Returns the status of a slot's instance. */
export function slotView(slot: Slot): InstanceView {
  const { id, release, species, pid, reason, restarts, upSince, load } = slot;
  return { id, release, species, pid, state: stateOf(slot), reason, restarts, upSince, load };
}

function stateOf({ isLeaving, phase, reason, failures }: Slot): InstanceView["state"] {
  if (isLeaving) return "draining";
  // Keep reporting a crash loop while the instance starts again, until it is up.
  if (phase !== "up" && isCrashLoop(failures)) return "crash-looping";
  switch (phase) {
    case "up":
      return reason === undefined ? "up" : "degraded";
    case "crash-looping":
      return "crash-looping";
    case "killing":
      return "down";
    case "waiting":
      return reason === undefined ? "starting" : "down";
    default:
      return "starting";
  }
}
