import { SPAN_ID, type SpanHead, type Step, TraceSampler } from "../../rpc/recording/mod.ts";
import type { RemoteCallOptions } from "../../rpc/routing/mod.ts";
import { requestIdOf } from "./request_id.ts";
import { RequestSpan } from "./request_span.ts";

/** Matches the path segments that a trace shows: a short word or file name. Others may be ids, addresses or secrets. */
const PLAIN_SEGMENT = /^(?:(?=.{0,24}$)[a-z]{0,15}(?:[._-][a-z]{1,15})*|v\d)$/;
const PATH_LENGTH_MAX = 100;
/** Matches the names that a trace shows of a method that no schema has confirmed. */
const PLAIN_METHOD = /^[a-z_]{1,24}$/i;
/** The key of its latest span in a request. A `WeakMap` would cost each request an entry. */
const SPAN = Symbol("span");

type TracedRequest = Request & { [SPAN]?: RequestSpan };

/** The typed call that a request asks for. */
export interface RecordedCall {
  readonly service: string;
  readonly name: string;
  readonly isStream: boolean;
  /** If this is a valid span id, the call is always traced, under that id. */
  readonly chosenId: string | null;
  /** The wait for an instance that could tell the service's schema. */
  readonly wait: Step | undefined;
}

/**
 * Starts the dashboard's traces of HTTP requests. Each service is sampled separately, so a busy service does not crowd
 * out the traces of others.
 */
export class RequestRecorder {
  readonly #samplers = new Map<string, TraceSampler>();

  /** `mode` is the value of `TRACES_VARIABLE`. */
  constructor(private readonly mode: string | undefined) {}

  /** Starts the span of a typed call, and adds it and the request's id to `options`. Undefined if traces are off. */
  ofCall(request: TracedRequest, call: RecordedCall, options: RemoteCallOptions): RequestSpan | undefined {
    const { service, name, isStream, chosenId, wait } = call;
    options.requestId = requestIdOf(request);
    const id = chosenId !== null && SPAN_ID.test(chosenId) ? chosenId : undefined;
    if (id === undefined && this.mode === "off") return undefined;
    const span = new RequestSpan(id ?? options.requestId, () => headOf(service, name, isStream), wait?.startedAtMs);
    attach(span, id !== undefined || this.#samples(service), options);
    if (wait !== undefined) span.addStep(wait);
    return request[SPAN] = span;
  }

  /** Like `ofCall`, for a request for a site. `target` is its path and query. */
  ofSite(request: TracedRequest, service: string, target: string, options: RemoteCallOptions): RequestSpan | undefined {
    options.requestId = requestIdOf(request);
    if (this.mode === "off") return undefined;
    const span = new RequestSpan(options.requestId, () => siteHeadOf(service, request, target));
    attach(span, this.#samples(service), options);
    return request[SPAN] = span;
  }

  /** Records a typed call that has waited in vain for the service's schema. */
  recordOutage(request: TracedRequest, wait: Step): void {
    if (this.mode === "off") return;
    const name = PLAIN_METHOD.test(wait.name) ? wait.name : "*";
    const span = new RequestSpan(requestIdOf(request), () => headOf(wait.service, name, false), wait.startedAtMs);
    span.addStep({ ...wait, name });
    span.end(wait.code, wait.message);
    request[SPAN] = span;
  }

  /** Gives a failed trace to a request that Cell has answered with a 5xx, also if it has made no call. */
  recordFailure(request: TracedRequest, service: string, status: number, reason: string): void {
    if (this.mode === "off") return;
    const code = status === 503 ? "UNAVAILABLE" : "INTERNAL";
    if (request[SPAN] !== undefined) return request[SPAN].fail(code, reason);
    const target = request.url.replace(/^\w+:\/\/[^/]*/, "");
    new RequestSpan(requestIdOf(request), () => siteHeadOf(service, request, target)).end(code, reason);
  }

  #samples(service: string): boolean {
    const samplers = this.#samplers;
    return (samplers.get(service) ?? samplers.set(service, new TraceSampler(this.mode)).get(service)!).take();
  }
}

function attach(span: RequestSpan, isSampled: boolean, options: RemoteCallOptions): void {
  options.stepOwner = span;
  const id = isSampled ? span.sample() : undefined;
  if (id !== undefined) options.span = id;
}

function headOf(service: string, name: string, isStream: boolean): SpanHead {
  return { parent: null, kind: "request", service, name, isStream };
}

function siteHeadOf(service: string, { method, headers }: Request, target: string): SpanHead {
  const segments = target.split("?", 1)[0]!.split("/", PATH_LENGTH_MAX);
  const path = segments.map((segment) => PLAIN_SEGMENT.test(segment) ? segment : "*").join("/");
  const isStream = headers.has("upgrade") || headers.get("accept") === "text/event-stream";
  return headOf(service, `${method} ${path.slice(0, PATH_LENGTH_MAX)}`, isStream);
}
