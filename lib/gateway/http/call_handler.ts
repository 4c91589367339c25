import { abridged, CellError, type Code, didYouMean, succeeds, toCellError } from "../../base/mod.ts";
import type { Tracer } from "../../rpc/mod.ts";
import { type Step, WAIT_MS_MIN } from "../../rpc/recording/mod.ts";
import type { ReleaseAffinity } from "../../rpc/routing/mod.ts";
import { parseLongJson } from "../../schema/json/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import {
  causedBy,
  HttpError,
  JSON_HEADERS,
  quoted,
  refusal,
  REQUEST_ID_HEADER,
  requestIdOf,
  type RequestRecorder,
  takesStream,
} from "../http_mapping/mod.ts";
import { type Grant, offersMethod } from "../access/mod.ts";
import { isBodyHidden, RETRY_AFTER } from "../proxy/mod.ts";
import { argumentsOfBody, argumentsOfQuery, valuesOfQuery } from "./call_arguments.ts";
import { PLAIN_TIMEOUT_MS, readCallHeaders } from "./call_headers.ts";
import { responseOf } from "./compression.ts";
import { withStallTimeout } from "./stall_timeout.ts";
import {
  assertArguments,
  beginStreaming,
  forClient,
  resultText,
  type StreamingCall,
  type Target,
  withExample,
} from "./call_steps.ts";
import { linesOf, RequestBodies } from "./request_body.ts";
import type { ServiceClients } from "./service_clients.ts";
import type { ClientSocket } from "../websocket/mod.ts";
import { STREAMS_PER_SOCKET, webSocketCall } from "./websocket_call.ts";
import { itemsOf } from "./stream_input_parser.ts";
import { END_ID, JSON_LINES, serverSentEvents, streamResponse } from "./stream_response.ts";

/**
 * The headers of a JSON result. The runtime copies a `Headers` instance faster than it converts a plain object for each
 * response.
 */
const RESULT_HEADERS = new Headers(JSON_HEADERS);

/** A request for `/SERVICE/METHOD` that has passed the gate. */
export interface CallRequest {
  readonly request: Request;
  readonly server: Bun.Server<ClientSocket>;
  readonly grant: Grant;
  readonly service: string;
  readonly method: string;
  /** The query, without the question mark. */
  readonly query: string;
  /** The request as the method reads it from `context().request`. */
  readonly http?: Uint8Array;
  /** The releases that should answer a site's visitor. */
  readonly affinity?: ReleaseAffinity | undefined;
}

/** Makes the calls that HTTP requests ask for. */
export class CallHandler {
  readonly #bodies = new RequestBodies();
  /** The number of non-streaming calls in flight. */
  #inFlight = 0;
  #turn: Promise<void> | undefined;

  constructor(
    private readonly clients: ServiceClients,
    private readonly stopping: AbortSignal,
    private readonly tracer: Tracer | undefined,
    private readonly recorder: RequestRecorder,
  ) {}

  /**
   * Makes the call and returns its response, or undefined after a WebSocket upgrade. Throws the error to answer with.
   */
  async answer(asked: CallRequest): Promise<Response | undefined> {
    using _request = this.clients.countRequest(asked.service);
    const { request } = asked;
    const target = await this.#targetOf(asked);
    const { method } = target;
    const isGet = request.method === "GET";
    if (isGet && request.headers.get("upgrade")?.toLowerCase() === "websocket") return this.#upgrade(asked, target);
    if (request.method !== "POST") assertGet(request, target);
    // The method would run without the arguments in that body.
    if (isBodyHidden(request)) throw refusal("INVALID_ARGUMENT", `a ${request.method} cannot have a body. Send a POST`);
    if (method.resultStream || takesStream(method)) return await this.#stream(asked, target);
    try {
      const body = request.method === "POST" ? await this.#bodies.text(request) : "";
      return await this.#call(asked, target, argumentsOf(body, asked.query, target));
    } finally {
      this.#bodies.release(request);
    }
  }

  async #call({ request, server }: CallRequest, target: Target, args: unknown[]): Promise<Response> {
    const { method, service, name } = target;
    if ((method.timeoutMs ?? 0) > PLAIN_TIMEOUT_MS) server.timeout(request, 0);
    const { options, span } = readCallHeaders(request, target, this.tracer, this.recorder);
    let result: unknown;
    try {
      if (this.#inFlight++ > 0) await this.#endOfTurn();
      result = await this.clients.clientOf(service).call(name, args, options);
    } catch (thrown) {
      const error = forClient(thrown, target);
      span?.end(error.code, error.message);
      throw error;
    } finally {
      this.#inFlight--;
    }
    span?.end(undefined);
    return await resultResponse(request, resultText(result, target), target);
  }

  /** Resolves at the end of this event-loop turn, so that its calls are sent together and wake their service once. */
  #endOfTurn(): Promise<void> {
    return this.#turn ??= new Promise((resolve) => setImmediate(() => resolve(this.#turn = undefined)));
  }

  /**
   * Finds the requested method. It checks the grant first, so that a token cannot even learn whether other services
   * exist.
   */
  async #targetOf({ request, service, method: name, grant, http, affinity }: CallRequest): Promise<Target> {
    if (!grant.mayCall(service)) {
      const why = grant.callLimit === undefined ? "" : `: ${grant.callLimit}`;
      throw refusal("PERMISSION_DENIED", `this request may not call ${quoted(service)}${why}`);
    }
    const startedAtMs = performance.now();
    const waited = (code?: Code): Step => ({
      kind: "wait",
      service,
      name,
      startedAtMs,
      endedAtMs: performance.now(),
      code,
    });
    let schema: Schema;
    try {
      schema = await this.clients.schemaOf(service, grant);
    } catch (thrown) {
      const error = http === undefined ? toCellError(thrown) : siteError(toCellError(thrown), service);
      const isOutage = error.code === "UNAVAILABLE" || error.code === "DEADLINE_EXCEEDED";
      if (isOutage) this.recorder.recordOutage(request, { ...waited(error.code), message: error.message });
      throw error;
    }
    const wait = performance.now() - startedAtMs < WAIT_MS_MIN ? undefined : waited();
    // An idle client has not yet seen the release from which the visitor has its page.
    if ((affinity?.lot ?? affinity?.instance) !== undefined) await this.clients.clientOf(service).releases();
    const isOffered = (one: string): boolean => offersMethod(grant, service, one, schema.methods[one]!);
    if (Object.hasOwn(schema.methods, name) && isOffered(name)) {
      const requestId = requestIdOf(request);
      return { service, name, method: schema.methods[name]!, schema, grant, requestId, http, affinity, wait };
    }
    const names = Object.keys(schema.methods).filter(isOffered);
    const hint = didYouMean(name, names) || ` It has ${abridged(names, 10).join(", ") || "none"}.`;
    throw refusal("NOT_FOUND", `${service} has no method ${quoted(name)}.${hint}`);
  }

  async #stream(asked: CallRequest, target: Target): Promise<Response> {
    const { request } = asked;
    const { method } = target;
    const format = wantsEvents(request) ? serverSentEvents(method.idempotent === true) : JSON_LINES;
    const lastId = request.headers.get("last-event-id");
    if (lastId === END_ID) return new Response(null, { status: 204 });
    if (lastId !== null && !method.idempotent) {
      return new Response(format.failure(notRepeated(target)), {
        headers: { ...JSON_HEADERS, "Content-Type": format.type },
      });
    }
    const call = await this.#begin(asked, target);
    return await (method.resultStream
      ? streamResponse(call, format)
      : resultResponse(request, (await call.next())!, target));
  }

  async #begin({ request, server, query }: CallRequest, target: Target): Promise<StreamingCall> {
    const release = (): void => this.#bodies.release(request);
    try {
      const hasItems = takesStream(target.method);
      const body = hasItems || request.method === "GET" ? "" : await this.#bodies.text(request);
      const args = checkedArguments(body, query, target);
      if (hasItems) server.timeout(request, 0);
      const texts = withStallTimeout(hasItems ? await this.#itemTexts(request) : [], (error) => call.cancel(error));
      const context = readCallHeaders(request, target, this.tracer, this.recorder);
      const place = this.clients.slotForStream(target.service, target.grant);
      const both = { ...place, release: (): void => (place.release(), release()) };
      const call = beginStreaming(target, withItems(args, texts, "line", target), context, both, place.timeUp);
      return call;
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Returns the texts of a request's stream items: its lines, or the whole body if that is one JSON document. */
  async #itemTexts(request: Request): Promise<AsyncIterable<string> | string[]> {
    const { headers } = request;
    const isDocument = headers.has("content-length") && /^application\/json\b/i.test(headers.get("content-type") ?? "");
    if (!isDocument) return this.#bodies.lines(request);
    const text = await this.#bodies.text(request);
    return succeeds(() => parseLongJson(text, "the body")) ? [text] : linesOf(text);
  }

  /**
   * Upgrades to a WebSocket. Invalid arguments are reported on the open socket, since browsers hide a failed
   * handshake's status.
   */
  #upgrade({ request, server, query }: CallRequest, target: Target): undefined {
    const { options, span } = readCallHeaders(request, target, this.tracer, this.recorder);
    const data = webSocketCall(takesStream(target.method), (messages, signal) => {
      const args = withItems(checkedArguments("", query, target), messages, "message", target);
      const place = this.clients.slotForStream(target.service, target.grant, STREAMS_PER_SOCKET);
      return beginStreaming(target, args, { options: { ...options, signal }, span }, place, this.stopping);
    });
    const headers = { [REQUEST_ID_HEADER]: requestIdOf(request) };
    if (!server.upgrade(request, { data, headers })) {
      throw refusal("INVALID_ARGUMENT", "the WebSocket handshake is not valid");
    }
    return undefined;
  }
}

/** Turns a missing service into a 503, because a site exists even while it has no instance. */
function siteError(error: CellError, service: string): CellError {
  if (error.code !== "NOT_FOUND" && error.code !== "UNAVAILABLE") return error;
  return causedBy(new HttpError(503, "UNAVAILABLE", `${service} is not available`, RETRY_AFTER), error);
}

/**
 * Throws unless the method may be called without POST. Links and caches repeat a GET, so it must be idempotent, except
 * for EventSource, which has only GET.
 */
function assertGet(request: Request, { service, name, method }: Target): void {
  const takesGet = !takesStream(method) && (method.idempotent || (method.resultStream && wantsEvents(request)));
  const takesHead = takesGet && !method.resultStream;
  if ((takesGet && request.method === "GET") || (takesHead && request.method === "HEAD")) return;
  const allowed = takesHead ? "GET, HEAD, POST" : takesGet ? "GET, POST" : "POST";
  const why = request.method === "GET" ? ": GET is for idempotent methods" : "";
  throw new HttpError(405, "UNIMPLEMENTED", `${service}.${name} is called with ${allowed}${why}`, { Allow: allowed });
}

function wantsEvents({ headers }: Request): boolean {
  return /\btext\/event-stream\b/i.test(headers.get("accept") ?? "");
}

/** Reads the arguments from the body, or from the query if the body is empty. */
function argumentsOf(body: string, query: string, target: Target): unknown[] {
  const { method, schema: { types } } = target;
  try {
    if (!/\S/.test(body)) return argumentsOfQuery(query, method, types);
    if (query === "" || valuesOfQuery(query).size === 0) return argumentsOfBody(body, method, types);
    throw refusal("INVALID_ARGUMENT", "expected the arguments in the body or in the query, found both");
  } catch (error) {
    throw error instanceof CellError ? withExample(error, target) : error;
  }
}

function checkedArguments(body: string, query: string, target: Target): unknown[] {
  const args = argumentsOf(body, query, target);
  try {
    assertArguments(args, target);
  } catch (error) {
    throw error instanceof CellError ? withExample(error, target) : error;
  }
  return args;
}

function withItems(
  args: readonly unknown[],
  texts: AsyncIterable<string>,
  unit: "line" | "message",
  { method: { params }, schema }: Target,
): readonly unknown[] {
  const at = params.findIndex(({ stream }) => stream);
  return at === -1 ? args : args.with(at, itemsOf(texts, unit, params[at]!, schema.types));
}

function resultResponse(request: Request, json: string, { method }: Target): Response | Promise<Response> {
  if (method.result.kind === "undefined") {
    return new Response(null, { status: 204, headers: { "Cache-Control": "no-store" } });
  }
  return responseOf(request, `${json}\n`, { headers: RESULT_HEADERS });
}

/** The error for an EventSource that reconnects to a method that is not idempotent, and so must not run again. */
function notRepeated({ service, name }: Target): CellError {
  const message = `the stream of ${service}.${name} was cut off. It is not idempotent, so it is not called again`;
  return new CellError("ABORTED", message);
}
