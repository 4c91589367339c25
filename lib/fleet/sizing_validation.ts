import type { Keep, KeepRequest } from "../service/agent_api/mod.ts";
import { type CellError, COPIES_TEXT, notStartedError, parseConditions, SECOND, TIMER_MS_MAX } from "../base/mod.ts";
import { changedOn, changedSizing, DEFAULT_SIZING, isPinned, REPLICAS_MAX, type Sizing, started } from "./core/mod.ts";

/** The minimum `replace_after`. A shorter time would replace a node that only restarts its agent. */
const REPLACE_AFTER_MS_MIN = 1 * SECOND;

/**
 * Returns the placement and scaling settings that a deploy request changes. `keptAs` is the service's current replica
 * count or mode. Throws INVALID_ARGUMENT for an invalid setting.
 */
export function sizingOf(request: KeepRequest, keptAs?: Keep, mayBeZero = false): Partial<Sizing> {
  const keep = keepOf(request, keptAs);
  const { service, spread, where, replaceAfterMs, minReplicas, maxReplicas, idleMs } = request;
  if (typeof keep === "number") assertReplicas(service, keep, mayBeZero ? 0 : 1);
  if (
    typeof replaceAfterMs === "number" && !(replaceAfterMs >= REPLACE_AFTER_MS_MIN && replaceAfterMs <= TIMER_MS_MAX)
  ) {
    throw invalid(
      service,
      `replaceAfterMs: expected ${REPLACE_AFTER_MS_MIN} to ${TIMER_MS_MAX}, found ${replaceAfterMs}`,
    );
  }
  const given: { [Key in keyof Sizing]?: Sizing[Key] | undefined } = {
    keep,
    spread,
    where: where && parseConditions(where),
    replaceAfterMs: replaceAfterMs === null ? Infinity : replaceAfterMs,
    isReplaceAfterSet: replaceAfterMs === undefined ? undefined : true,
    minReplicas,
    maxReplicas,
    idleMs,
    // Allow deploying in the stopped state: a program may be unable to start before its data is pushed or restored.
    isStopped: request.isStopped === true || (keep === "exactly-one" && request.replicas === 0),
  };
  return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
}

/**
 * Returns the pins and the number of instances after a deploy of a service without placement. Returns undefined if the
 * request or the service has a placement. `before` are the settings of a service that has a release.
 */
export function pinnedSizingOf(
  { service, node, replicas, keep, spread, where, replaceAfterMs, scaling }: KeepRequest,
  before: Sizing | undefined,
  context: Parameters<typeof changedOn>[1],
): Pick<Sizing, "where" | "keep"> | undefined {
  const isAsked = [keep, spread, where, replaceAfterMs].some((one) => one !== undefined) ||
    (node === undefined && scaling?.nearMs !== undefined);
  if (isAsked || (before === undefined ? node === undefined : !isPinned(before))) {
    if (node === undefined) return undefined;
    throw invalid(service, "the cluster chooses its nodes, so the deploy cannot name one");
  }
  const running = before === undefined ? DEFAULT_SIZING : changedSizing(before, started(before));
  if (node === undefined && replicas !== undefined) return { where: started(running, context).where, keep: replicas };
  if (node === undefined) return { where: running.where, keep: running.keep };
  return changedOn(running, context, node, replicas === undefined ? {} : { replicas });
}

/** The request for a package with `[cell.data]`. Throws INVALID_ARGUMENT if it asks for anything but one instance. */
export function asExactlyOne(request: KeepRequest): KeepRequest {
  const { service, keep = "exactly-one", replicas = 1, minReplicas = 1, maxReplicas = 1 } = request;
  if (keep !== "exactly-one") throw invalid(service, `${COPIES_TEXT}. Leave out keep, which is ${keep}`);
  const count = Math.max(replicas, minReplicas, maxReplicas);
  if (count > 1) throw invalid(service, `${COPIES_TEXT}. It cannot have ${count}`);
  return { ...request, keep };
}

/**
 * Returns the request's `keep`, defaulting to its instance count. A count never overrides `exactly-one`, because an old
 * deploy script may pass one.
 */
function keepOf({ service, keep, replicas }: KeepRequest, keptAs: Keep | undefined): Keep | undefined {
  if (replicas === undefined || (keep ?? keptAs) !== "exactly-one") return keep ?? replicas;
  if (replicas === 1 || (replicas === 0 && keep !== undefined)) return "exactly-one";
  throw invalid(
    service,
    `it is exactly-one, and cannot have ${replicas} instances. --keep ${replicas} ends the exactly-one guarantee`,
  );
}

/**
 * Clamps the replica count to the minimum and maximum, as the deploy of a node's own service does. Throws
 * INVALID_ARGUMENT if the bounds contradict each other, or exclude a count that the user asked for (`isAsked`).
 */
export function withinBounds(service: string, sizing: Sizing, isAsked: boolean): Sizing {
  const { keep, minReplicas = 0, maxReplicas = REPLICAS_MAX } = sizing;
  if (minReplicas > maxReplicas) {
    throw invalid(service, `the minimum, ${minReplicas}, is above the maximum, ${maxReplicas}`);
  }
  if (typeof keep !== "number") return sizing;
  if (!isAsked) return { ...sizing, keep: Math.min(Math.max(keep, minReplicas), maxReplicas) };
  if (keep <= maxReplicas) return sizing;
  throw invalid(
    service,
    `${keep} replicas are more than its maximum, ${maxReplicas}. Raise it with cell deploy FILE --max N`,
  );
}

/** Throws INVALID_ARGUMENT unless `count` is an integer from `minimum` to `REPLICAS_MAX`. */
export function assertReplicas(service: string, count: number, minimum: number): void {
  if (Number.isInteger(count) && count >= minimum && count <= REPLICAS_MAX) return;
  throw invalid(service, `expected a whole number of replicas from ${minimum} to ${REPLICAS_MAX}, found ${count}`);
}

function invalid(service: string, why: string): CellError {
  return notStartedError("INVALID_ARGUMENT", `placing ${service}: ${why}`);
}
