import { type Code, TokenBucket } from "../../base/mod.ts";
import { groupOf, isFailure, SLOW_MS, type SpanOutcome } from "./span_group.ts";
import { type Step, type StepOwner, WAIT_ID_PREFIX } from "./span_step.ts";
import { SpanStore } from "./span_store.ts";

/** The number of spans that a process keeps. */
export const SPANS_PER_PROCESS_MAX = 512;
/** The maximum rate at which a process starts spans, whatever its callers request. */
export const SPANS_PER_SECOND_MAX = 1000;
/** The maximum number of recorded calls of one handler, so that a loop cannot displace all other traces. */
export const CHILDREN_MAX = 100;
/** The number of failed or slow steps that are recorded beyond `CHILDREN_MAX`. */
const EXTRA_STEPS_MAX = 10;
/** The number of unsampled spans of one group that a process records at once. Ten a second may follow. */
export const LATE_SPANS_BURST = 100;
const LATE_SPANS_PER_SECOND = 10;
/** The maximum number of groups whose rate is tracked. */
const GROUPS_MAX = 1000;
/** The length at which a span cuts the message of an error. */
export const SPAN_MESSAGE_MAX = 500;
/** The form of a span's id. */
export const SPAN_ID = /^[\w-]{8,64}$/;

/** A span that has ended. It holds no arguments or results. */
export interface RecordedSpan {
  id: string;
  parent: string | null;
  /**
   * What the span covers: a gateway's "request", a service's outgoing "call", the "handler" that answers either, the
   * publishing of an event ("publish"), or its handling ("event").
   */
  kind: "request" | "call" | "handler" | "publish" | "event";
  /** The service that is called, or that publishes. */
  service: string;
  /** A method, an event, or an HTTP method with a path. */
  name: string;
  /**
   * Whether the call streams. A stream lasts as long as its reader wants, so a long duration does not mean that it is
   * slow.
   */
  isStream: boolean;
  /** The start time, in epoch milliseconds. */
  startMs: number;
  durationMs: number;
  /** "OK", or the code of the error. */
  code: string;
  /** The beginning of the error's message. */
  message?: string;
  /** Of a handler: the id that its request has in log lines. */
  request?: string;
}

/** The fields of a span that are known at its start. */
export type SpanHead = Pick<RecordedSpan, "parent" | "kind" | "service" | "name" | "isStream" | "request">;

const ended = new SpanStore<RecordedSpan>(SPANS_PER_PROCESS_MAX);
const lateBudgets = new Map<string, TokenBucket>();
let budget: TokenBucket | undefined;

/** This process's spans that have ended after the span `id`, oldest first. All of them, if that one is forgotten. */
export function spansAfter(id: unknown): RecordedSpan[] {
  return ended.after(id);
}

/** Whether a span that has `count` children may get `step` as one more. */
export function hasRoomFor({ code, startedAtMs, endedAtMs }: Step, count: number): boolean {
  if (count < CHILDREN_MAX) return true;
  return count < CHILDREN_MAX + EXTRA_STEPS_MAX && (isFailure(code ?? "OK") || endedAtMs - startedAtMs >= SLOW_MS);
}

/** Whether an unsampled span that has ended is failed or slow, and within the rate of its group. */
export function admitsLate(outcome: SpanOutcome): boolean {
  const group = groupOf(outcome);
  if (group === undefined) return false;
  const nowMs = performance.now();
  if (!lateBudgets.has(group)) {
    if (lateBudgets.size === GROUPS_MAX) lateBudgets.clear();
    lateBudgets.set(group, new TokenBucket(LATE_SPANS_PER_SECOND, LATE_SPANS_BURST, nowMs));
  }
  return lateBudgets.get(group)!.take(nowMs);
}

function randomId(): string {
  return Math.floor((1 + Math.random()) * 2 ** 52).toString(36);
}

/** A span that has not ended yet. */
export class OpenSpan implements StepOwner {
  #children = 0;

  private constructor(private readonly head: SpanHead, readonly id: string, private readonly startedAtMs: number) {}

  /** Starts a span. Returns undefined if that would exceed `SPANS_PER_SECOND_MAX`. */
  static begin(head: SpanHead, id?: string, startedAtMs?: number): OpenSpan | undefined {
    const nowMs = performance.now();
    budget ??= new TokenBucket(SPANS_PER_SECOND_MAX, SPANS_PER_SECOND_MAX, nowMs);
    if (!budget.take(nowMs)) return undefined;
    return new OpenSpan(head, id ?? randomId(), startedAtMs ?? nowMs);
  }

  /** Starts a span after the fact, with the steps that it has had. `admitsLate` bounds these spans. */
  static late(head: SpanHead, id: string, startedAtMs: number, steps: readonly Step[] = []): OpenSpan {
    const span = new OpenSpan(head, id, startedAtMs);
    for (const step of steps) span.addStep(step);
    return span;
  }

  addStep(step: Step): void {
    if (!hasRoomFor(step, this.#children)) return;
    this.#children++;
    const { kind, id, service, name, startedAtMs, endedAtMs, code, message } = step;
    const head = { parent: this.id, kind: kind === "wait" ? "call" : kind, service, name, isStream: false } as const;
    OpenSpan.begin(head, kind === "wait" ? WAIT_ID_PREFIX + randomId() : id, startedAtMs)?.end(
      code,
      message,
      endedAtMs,
    );
  }

  /** Begins the span of a nested call. */
  call(service: string, method: string): OpenSpan | undefined {
    return this.#child("call", service, method);
  }

  /** Begins the span of an event's publishing. */
  publish(event: string, id: string): OpenSpan | undefined {
    return this.#child("publish", this.head.service, event, id);
  }

  /** Ends and records the span. `code` is undefined for a success. */
  end(code: Code | undefined, message?: string, endedAtMs: number = performance.now()): void {
    const durationMs = endedAtMs - this.startedAtMs;
    const ageMs = performance.now() - this.startedAtMs;
    // Prefer the monotonic clock for the start time, since it is finer. Fall back to the wall clock if they disagree,
    // as after a laptop's sleep or a clock step.
    const fineMs = performance.timeOrigin + this.startedAtMs;
    const coarseMs = Date.now() - ageMs;
    const startMs = Math.abs(fineMs - coarseMs) < 2 ? fineMs : coarseMs;
    const failure = code !== undefined && message !== undefined &&
      { message: message.slice(0, SPAN_MESSAGE_MAX).toWellFormed() };
    ended.add({ ...this.head, id: this.id, startMs, durationMs, code: code ?? "OK", ...failure });
  }

  #child(kind: SpanHead["kind"], service: string, name: string, id?: string): OpenSpan | undefined {
    if (this.#children >= CHILDREN_MAX) return undefined;
    this.#children++;
    return OpenSpan.begin({ parent: this.id, kind, service, name, isStream: false }, id);
  }
}
