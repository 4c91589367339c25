import { type Code, TokenBucket } from "../../base/mod.ts";

/** The number of recent spans that a process keeps. */
export const SPANS_PER_PROCESS_MAX = 512;
/** The maximum rate at which a process starts spans, whatever its callers request. */
export const SPANS_PER_SECOND_MAX = 1000;
/** The maximum number of recorded calls of one handler, so that a loop cannot displace all other traces. */
export const CHILDREN_MAX = 100;
/** The form of a span's id. */
export const SPAN_ID = /^[\w-]{8,64}$/;

/** A span that has ended. It holds no arguments, results or messages of errors. */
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
}

type SpanHead = Pick<RecordedSpan, "parent" | "kind" | "service" | "name" | "isStream">;

const ended: RecordedSpan[] = [];
let budget: TokenBucket | undefined;

/** This process's spans that have ended after the span `id`, oldest first. All of them, if that one is forgotten. */
export function spansAfter(id: unknown): RecordedSpan[] {
  return ended.slice(ended.findLastIndex((span) => span.id === id) + 1);
}

/** A span that has not ended yet. */
export class OpenSpan {
  #children = 0;

  private constructor(private readonly head: SpanHead, readonly id: string, private readonly startedAtMs: number) {}

  /** Starts a span. Returns undefined if that would exceed `SPANS_PER_SECOND_MAX`. */
  static begin(head: SpanHead, id?: string): OpenSpan | undefined {
    const nowMs = performance.now();
    budget ??= new TokenBucket(SPANS_PER_SECOND_MAX, SPANS_PER_SECOND_MAX, nowMs);
    if (!budget.take(nowMs)) return undefined;
    return new OpenSpan(head, id ?? Math.floor((1 + Math.random()) * 2 ** 52).toString(36), nowMs);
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
  end(code: Code | undefined): void {
    const durationMs = performance.now() - this.startedAtMs;
    // Prefer the monotonic clock for the start time, since it is finer. Fall back to the wall clock if they disagree,
    // as after a laptop's sleep or a clock step.
    const [fineMs, coarseMs] = [performance.timeOrigin + this.startedAtMs, Date.now() - durationMs];
    const startMs = Math.abs(fineMs - coarseMs) < 2 ? fineMs : coarseMs;
    ended.push({ ...this.head, id: this.id, startMs, durationMs, code: code ?? "OK" });
    if (ended.length > SPANS_PER_PROCESS_MAX) ended.shift();
  }

  #child(kind: SpanHead["kind"], service: string, name: string, id?: string): OpenSpan | undefined {
    if (this.#children++ >= CHILDREN_MAX) return undefined;
    return OpenSpan.begin({ parent: this.id, kind, service, name, isStream: false }, id);
  }
}
