import { compileMethod, type MethodCodec, type Schema, unknownCodec } from "../../schema/mod.ts";
import { type Gene, geneOf } from "../../net/wire/mod.ts";
import { DEFAULT_TIMEOUT_MS, proxyKindOf } from "../call_conventions/mod.ts";

/** The information that a client needs to call a method. */
export interface ClientMethod {
  readonly name: string;
  /** The method's index in the server's schema. */
  readonly index: number;
  readonly gene: Gene;
  readonly codec: MethodCodec;
  /** The index of the stream parameter; -1 if there is none. */
  readonly streamParam: number;
  readonly resultStream: boolean;
  /** The timeout in the method's own options, if any. */
  readonly timeoutMs: number | undefined;
  /** The timeout of a call whose caller sets none. */
  readonly defaultTimeoutMs: number;
  /** Whether the method has neither streams nor its own timeout, so that a request needs only the arguments. */
  readonly isPlain: boolean;
  readonly isProxy: boolean;
}

/**
 * Builds the descriptor of a method in the client's `schema`. `index` is its index in the server's schema. With
 * `carriesFor`, the name of a service, records carry that service's unknown fields.
 */
export function clientMethod(schema: Schema, name: string, index: number, carriesFor?: string): ClientMethod {
  const method = schema.methods[name]!;
  const streamParam = method.params.findIndex(({ stream }) => stream === true);
  const resultStream = method.resultStream === true;
  const hasStreams = resultStream || streamParam !== -1;
  return {
    name,
    index,
    gene: geneOf(method.gene),
    codec: compileMethod(schema, name, carriesFor),
    streamParam,
    resultStream,
    timeoutMs: method.timeoutMs,
    defaultTimeoutMs: method.timeoutMs ?? (hasStreams ? Infinity : DEFAULT_TIMEOUT_MS),
    isPlain: !hasStreams && method.timeoutMs === undefined,
    isProxy: proxyKindOf(name) !== undefined,
  };
}

/** Builds the descriptor of a reserved method, which every server has. */
export function reservedMethod(name: string, index: number): ClientMethod {
  return {
    name,
    index,
    gene: { low: 0, high: 0 },
    codec: { args: unknownCodec("args") as MethodCodec["args"], result: unknownCodec("result") },
    streamParam: -1,
    resultStream: false,
    timeoutMs: undefined,
    defaultTimeoutMs: DEFAULT_TIMEOUT_MS,
    isPlain: true,
    isProxy: false,
  };
}
