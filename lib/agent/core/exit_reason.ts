import type { Ending, ExitStatus } from "./effect.ts";
import type { Slot } from "./slot.ts";

/** How a process ended, in words: "exited with code 1", "killed by SIGSEGV". */
export function exitReason({ code, signal, conflict, isOutOfMemory, overLimit }: ExitStatus): string {
  if (overLimit !== undefined) return overLimit;
  if (conflict !== undefined) return conflict.reason;
  if (isOutOfMemory) return "killed by the kernel, since memory was short";
  if (signal !== null) return `killed by ${signal}`;
  if (code !== null) return `exited with code ${code}`;
  return "ended with an unknown exit status";
}

/**
 * Whether a worker has killed itself because its lease ran out, which is no failure of the service. The exit status of an
 * adopted worker may be unknown.
 */
export function hasEndedWithLease({ phase }: Slot, status: ExitStatus): boolean {
  const { code, signal, lacksLease, conflict, isOutOfMemory, overLimit } = status;
  if (!lacksLease || phase === "killing" || isOutOfMemory || (overLimit ?? conflict) !== undefined) return false;
  return signal === "SIGKILL" || (signal === null && code === null && phase !== "draining");
}

/** Describes why a slot's process ended. If the agent killed it, the reason for the kill replaces the exit status. */
export function endReason(slot: Slot, status: ExitStatus): string {
  if (hasEndedWithLease(slot, status)) return "this node has lost the lease";
  const { phase, reason } = slot;
  const how = exitReason(status);
  if (phase === "killing") return status.overLimit ?? reason ?? how;
  return phase === "starting" ? `failed to start: ${how}` : how;
}

/** The `Ending` that `endReason` describes, if it is one. */
export function endingOf(
  { phase }: Slot,
  { code, signal, conflict, isOutOfMemory, overLimit }: ExitStatus,
): Ending | undefined {
  if (overLimit !== undefined) return isOutOfMemory ? "out-of-memory" : undefined;
  if (phase === "killing" || conflict !== undefined) return undefined;
  if (isOutOfMemory) return "out-of-memory";
  return signal === null && code !== null && code !== 0 ? "exit-code" : undefined;
}
