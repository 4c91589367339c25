/**
 * The time limits of stopping. Each party waits longer than the one that it waits for, so no drain is cut short from outside:
 *
 *     calls in flight  <  their worker  <  its round  <  `cell down` or systemd
 *     8 s by default      12 s             15 s          30 s
 */
import { assert } from "./errors.ts";
import { parseDurationMs } from "./parse_duration.ts";
import { SECOND } from "./unit_constants.ts";

/** How long calls in flight may take when an instance or a gateway stops. The default of `drain_timeout`. */
export const DRAIN_GRACE_MS = 8 * SECOND;
/** The longest `drain_timeout`. */
export const DRAIN_TIMEOUT_MAX = "1h";
/** `DRAIN_TIMEOUT_MAX` in milliseconds. */
export const DRAIN_TIMEOUT_MS_MAX: number = parseDurationMs(DRAIN_TIMEOUT_MAX)!;
/** How long a resolver may keep an answer for the delegated name. */
export const ANSWER_TTL_MS = 5 * SECOND;
/**
 * How long a public node keeps its ports open after it has left those answers, before all other limits begin. The
 * other nodes need a moment to hear of it, and resolvers count in whole seconds.
 */
export const LEAVE_ANSWERS_MS = ANSWER_TTL_MS + 3 * SECOND;
/** The least time for a program to stop, so that a database can shut down cleanly even with a short `drain_timeout`. */
const PROGRAM_STOP_MS_MIN = 5 * SECOND;
/** Container runtimes kill a process this long after SIGTERM. */
const CONTAINER_STOP_MS = 10 * SECOND;

/** The time limits of one stop, each counted from its beginning. */
export interface StopBudget {
  /** The agent kills a bridge to other nodes, which has no handlers to run after its drain. */
  readonly bridgeMs: number;
  /** The agent kills a worker as hung. */
  readonly workerMs: number;
  /** A stopping agent waits no longer for one round of workers. */
  readonly agentMs: number;
  /** A stopping agent waits no longer for callers, such as the gateway, before it drains their callees. */
  readonly callersMs: number;
  /** The end of all rounds: the callers, then the owners of data, which need the store, and then all others. */
  readonly roundsMs: number;
  /** The agent counts as hung. */
  readonly nodeMs: number;
}

/** The time limits for stopping processes that may drain for `drainMs`. */
export function stopBudget(drainMs: number): StopBudget {
  const workerMs = drainMs + 4 * SECOND;
  const agentMs = workerMs + 3 * SECOND;
  const drainedMs = drainMs + 2 * SECOND;
  return {
    bridgeMs: drainedMs,
    callersMs: drainedMs,
    workerMs,
    agentMs,
    roundsMs: agentMs + workerMs,
    nodeMs: 2 * agentMs,
  };
}

/** How long a foreign program may take to end after its `stop_signal`, which comes when its calls have drained. */
export function programStopMs(drainTimeoutMs: number): number {
  return Math.max(drainTimeoutMs, PROGRAM_STOP_MS_MIN);
}

/** How long the slowest possible service may take to stop. */
export const SERVICE_STOP_MS_MAX: number =
  stopBudget(DRAIN_TIMEOUT_MS_MAX + programStopMs(DRAIN_TIMEOUT_MS_MAX)).agentMs;

assert(DRAIN_GRACE_MS < CONTAINER_STOP_MS, "the default drain ends before a container is killed");
assert(LEAVE_ANSWERS_MS + 2 * SECOND < stopBudget(DRAIN_GRACE_MS).workerMs, "a gateway leaves before it is killed");
for (const drainMs of [DRAIN_GRACE_MS, DRAIN_TIMEOUT_MS_MAX]) {
  const { bridgeMs, workerMs, agentMs, nodeMs } = stopBudget(drainMs);
  assert(drainMs < bridgeMs && drainMs < workerMs, "a process is killed only after its drain");
  assert(workerMs < agentMs, "the agent outlasts its workers");
  assert(2 * workerMs < nodeMs, "the node outlasts two full rounds");
}
