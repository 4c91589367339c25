import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Crash } from "../../service/proxy_protocol/mod.ts";
import { QUICK_FAILURE_MS } from "../core/mod.ts";

/** A process has to outlive its predecessors by this much more than twice, because short lifetimes vary most. */
const MARGIN_MS = 3 * SECOND;
/** An older crash belongs to an earlier run of the service, such as one before `cell stop`. It exceeds all back-offs. */
const AGE_MS_MAX = 2 * MINUTE;

/**
 * Judges a process by the crashes before it, oldest first. `upMs` is its own uptime, and null between two processes.
 * It is "repeating" after two quick crashes in a row and "undecided" after one, until it has clearly lived longer.
 */
export function crashVerdict(crashes: readonly Crash[], upMs: number | null): "repeating" | "undecided" | "over" {
  const lastOther = crashes.findLastIndex((crash) => crash.upMs === null || crash.upMs >= QUICK_FAILURE_MS);
  const quick = crashes.slice(lastOther + 1).slice(-2);
  if (quick.length === 0 || quick.at(-1)!.agoMs > AGE_MS_MAX) return "over";
  const longestMs = Math.max(...quick.map((crash) => crash.upMs!));
  const proofMs = Math.min(2 * longestMs + MARGIN_MS, QUICK_FAILURE_MS);
  if (upMs !== null && upMs >= proofMs) return "over";
  return quick.length === 1 ? "undecided" : "repeating";
}
