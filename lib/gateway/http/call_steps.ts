import {
  CellError,
  certainlyNotStarted,
  type Code,
  GrowableBuffer,
  jsonText,
  outageOf,
  toCellError,
} from "../../base/mod.ts";
import { generalError, isUnplanned } from "../../rpc/call_conventions/mod.ts";
import type { Step } from "../../rpc/recording/mod.ts";
import { type ReleaseAffinity, type RemoteCallOptions } from "../../rpc/routing/mod.ts";
import { toJson } from "../../schema/json/mod.ts";
import { compileMethod, describeMethod, type Method, type MethodCodec, type Schema } from "../../schema/mod.ts";
import { causedBy, exampleBody, HttpError } from "../http_mapping/mod.ts";
import type { Grant } from "../access/mod.ts";
import { nestedError, unstartedError, withoutQuotes } from "./outage_errors.ts";
import type { StreamSlot } from "./service_clients.ts";

const codecs = new WeakMap<Method, MethodCodec>();

/** The method that a request is for. */
export interface Target {
  readonly service: string;
  readonly name: string;
  readonly method: Method;
  readonly schema: Schema;
  readonly grant: Grant;
  readonly requestId: string;
  /** See `CallRequest.http`. */
  readonly http?: Uint8Array | undefined;
  /** See `CallRequest.affinity`. */
  readonly affinity?: ReleaseAffinity | undefined;
  /** See `RecordedCall.wait`. */
  readonly wait?: Step | undefined;
}

/** The options that a request's headers give its call, and the gateway's span of it. */
export interface CallContext {
  readonly options: RemoteCallOptions;
  readonly span: { end(code: Code | undefined, message?: string): void } | undefined;
}

/** A call that takes or gives a stream. */
export interface StreamingCall {
  /** The JSON text of the next result; undefined after the last one. Throws the call's error. */
  next(): Promise<string | undefined>;
  /** Cancels the call unless it is over. `next` then throws `reason`. */
  cancel(reason?: CellError): void;
}

/** The JSON text of a result, or of an item of a resulting stream. */
export function resultText(value: unknown, { method, schema }: Target): string {
  return jsonText(toJson(value, method.result, schema.types));
}

/**
 * Throws INVALID_ARGUMENT unless the arguments match the method's types. Streaming calls need this early check, because
 * their HTTP status may be sent before the call fails.
 */
export function assertArguments(args: readonly unknown[], { name, method, schema }: Target): void {
  const codec = codecs.getOrInsertComputed(method, () => compileMethod(schema, name));
  codec.args.encode(args as unknown[], new GrowableBuffer());
}

/** Begins a call with streams. It is cancelled when its client leaves, its token is revoked, or the gateway stops. */
export function beginStreaming(
  target: Target,
  args: readonly unknown[],
  { options, span }: CallContext,
  { client, release }: StreamSlot,
  stopping: AbortSignal,
): StreamingCall {
  const { name, method, grant } = target;
  const ending = new AbortController();
  const causes = [stopping, grant.revoked, options.signal].filter((cause) => cause !== undefined);
  const end = (code: Code | undefined): void => {
    if (ending.signal.aborted) return;
    ending.abort();
    for (const cause of causes) cause.removeEventListener("abort", cancel);
    release();
    span?.end(code);
  };
  let ownReason: CellError | undefined;
  const cancel = (): void => end(ownReason?.code ?? "CANCELLED");
  for (const cause of causes) cause.addEventListener("abort", cancel);
  if (causes.some(({ aborted }) => aborted)) cancel();
  const results = (async function* () {
    const bounded = { ...options, signal: ending.signal };
    if (method.resultStream) yield* client.stream(name, args, bounded);
    else yield await client.call(name, args, bounded);
  })();
  const next = async (): Promise<string | undefined> => {
    try {
      const { done, value } = await results.next();
      if (done || !method.resultStream) end(undefined);
      return done ? undefined : resultText(value, target);
    } catch (error) {
      end(toCellError(error).code);
      if (stopping.aborted) throw new CellError("UNAVAILABLE", "the gateway is stopping");
      if (grant.revoked.aborted) throw new CellError("UNAUTHENTICATED", "the token was revoked, or has expired");
      throw ownReason ?? forClient(error, target);
    }
  };
  return { next, cancel: (reason) => (ownReason = reason, cancel()) };
}

/** The error of a call as its HTTP client gets it. */
export function forClient(thrown: unknown, target: Target): CellError {
  const error = toCellError(thrown, "INTERNAL");
  // A method's own message may quote a secret, which only its worker can hide. The worker logs these errors.
  const isMethodsOwn = error === thrown && (error.code === "UNKNOWN" || error.code === "INTERNAL") &&
    !(error instanceof HttpError) && !certainlyNotStarted(error) && outageOf(error) === undefined;
  const reason = `${target.name} has failed with ${error.code}. The log of ${target.service} has the error`;
  return causedBy(shownError(error, target), isMethodsOwn ? reason : error);
}

function shownError(error: CellError, target: Target): CellError {
  const isUnstarted = certainlyNotStarted(error);
  if (error instanceof HttpError) return error;
  if (isUnplanned(error) && outageOf(error) === undefined && !target.grant.maySee(target.service)) {
    return generalError(error, target.requestId);
  }
  if (!isUnstarted) return nestedError(error, target.grant);
  if (error.code === "INVALID_ARGUMENT") return withExample(withoutQuotes(error, target.grant), target);
  return error.code === "CANCELLED"
    ? withoutQuotes(error, target.grant)
    : unstartedError(error, target.service, target.grant);
}

/** Adds the method's signature and an example body to an error about the arguments. */
export function withExample(error: CellError, { name, method, schema }: Target): CellError {
  const data = {
    ...error.data as object | undefined,
    started: false,
    expected: describeMethod(name, method, schema.types),
    example: exampleBody(method, schema.types),
  };
  return new CellError(error.code, error.message, { data });
}
