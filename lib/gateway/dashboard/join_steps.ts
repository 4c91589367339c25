import { groupOf, WAIT_ID_PREFIX } from "../../rpc/recording/mod.ts";
import type { CollectedSpan } from "./span_collector.ts";

/** A wait belongs to a call that starts within this time of its end. One process has timed both. */
const GAP_MS_MAX = 50;

/** The spans that are shown as one row. */
export interface JoinedStep {
  readonly span: CollectedSpan;
  /** The wait for an instance that came before the call. */
  wait?: CollectedSpan;
  /** The handler of an unsampled call. It knew only the calling handler's id, so it is the call's sibling. */
  handler?: CollectedSpan;
}

/** Whether a span is time in which a call had no instance to go to. */
export function isWait({ kind, id }: CollectedSpan): boolean {
  return kind === "call" && id.startsWith(WAIT_ID_PREFIX);
}

/**
 * Joins the waits and handlers among the children of one span to their calls. A wait without a call is a step only if
 * it has failed or was slow.
 */
export function joinSteps(siblings: readonly CollectedSpan[]): JoinedStep[] {
  const steps = siblings.map((span): JoinedStep => ({ span }));
  const calls = steps.filter(({ span }) => span.kind === "call" && !isWait(span));
  return steps.filter(({ span }) => {
    const part = isWait(span) ? "wait" : span.kind === "handler" ? "handler" : undefined;
    if (part === undefined) return true;
    const free = calls.filter((call) => call[part] === undefined);
    const call = part === "wait" ? callAfter(span, free) : callAnsweredBy(span, free);
    if (call !== undefined) call[part] = span;
    return call === undefined && (part === "handler" || groupOf(span) !== undefined);
  });
}

function callAfter(wait: CollectedSpan, calls: readonly JoinedStep[]): JoinedStep | undefined {
  if (wait.code !== "OK") return undefined;
  return calls.find(({ span: { service, startMs } }) =>
    service === wait.service && startMs > wait.startMs &&
    Math.abs(startMs - wait.startMs - wait.durationMs) < GAP_MS_MAX
  );
}

/** The most similar call. Start times are not compared, because two nodes' clocks differ. */
function callAnsweredBy(handler: CollectedSpan, calls: readonly JoinedStep[]): JoinedStep | undefined {
  const mismatches = ({ span }: JoinedStep): number =>
    Number(span.service !== handler.service) + Number(span.code !== handler.code);
  const distanceMs = ({ span }: JoinedStep): number => Math.abs(span.durationMs - handler.durationMs);
  return calls.filter(({ span }) => span.name === handler.name).sort((a, b) =>
    mismatches(a) - mismatches(b) || distanceMs(a) - distanceMs(b)
  )[0];
}
