import { hostname } from "node:os";
import type { Code } from "../../base/mod.ts";
import {
  childContext,
  isSampled,
  readTraceparent,
  type Span,
  type TraceContext,
  type Tracer,
  writeTraceparent,
} from "../call_conventions/mod.ts";
import type { Attributes, EndedSpan } from "./otlp_json.ts";
import { SpanExporter } from "./span_exporter.ts";
import { readTraceSettings, type TraceSettings, type Variables } from "./trace_settings.ts";

/** The codes that are a server's fault, by OpenTelemetry's convention for gRPC. For a client every code is an error. */
const SERVER_FAULTS: ReadonlySet<Code> = new Set([
  "UNKNOWN",
  "DEADLINE_EXCEEDED",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
]);

/** The process whose calls are traced. */
export interface TracedProcess {
  readonly service: string;
  readonly instance: string;
  readonly release: number | undefined;
  readonly env: Variables;
  log(line: string): void;
}

/** Samples calls, and sends their spans to a collector. */
export class OtlpTracer implements Tracer {
  private constructor(private readonly settings: TraceSettings, private readonly exporter: SpanExporter) {}

  /** Creates the tracer of a process; undefined if its environment disables tracing. */
  static of({ service, instance, release, env, log }: TracedProcess): OtlpTracer | undefined {
    const warn = (text: string): void => log(`warn: ${text}`);
    const settings = readTraceSettings(env, warn);
    if (settings === undefined) return undefined;
    const resource: Attributes = {
      "service.name": service,
      "service.instance.id": `${hostname()}/${instance}`,
      ...(release !== undefined && { "service.version": String(release) }),
      "host.name": hostname(),
      "process.pid": process.pid,
      ...settings.resource,
    };
    return new OtlpTracer(settings, new SpanExporter(settings, resource, warn));
  }

  serve(service: string, method: string, received: string | undefined): Span | undefined {
    const { share, followsCaller } = this.settings;
    const parent = readTraceparent(received);
    const sampled = parent !== undefined && followsCaller ? isSampled(parent) : Math.random() < share;
    return sampled ? new CallSpan(this.exporter, "server", `${service}/${method}`, parent) : undefined;
  }

  /** Sends the spans that wait, for one second at most. */
  close(): Promise<void> {
    return this.exporter.close();
  }
}

/**
 * The client's or the server's trace span of one call. It holds no arguments, results or error messages, which are user
 * data.
 */
class CallSpan implements Span {
  readonly #context: TraceContext;
  readonly #startedAtMs = performance.now();

  constructor(
    private readonly exporter: SpanExporter,
    private readonly kind: EndedSpan["kind"],
    private readonly name: string,
    private readonly parent: TraceContext | undefined,
  ) {
    this.#context = childContext(parent, true);
  }

  get traceparent(): string {
    return writeTraceparent(this.#context);
  }

  call(service: string, method: string): Span {
    return new CallSpan(this.exporter, "client", `${service}/${method}`, this.#context);
  }

  end(code: Code | undefined): void {
    const { kind, name } = this;
    const isError = code !== undefined && (kind === "client" || SERVER_FAULTS.has(code));
    this.exporter.add({
      context: this.#context,
      parentSpanId: this.parent?.spanId,
      name,
      kind,
      startedAtMs: this.#startedAtMs,
      endedAtMs: performance.now(),
      attributes: {
        "rpc.system.name": "cell",
        "rpc.method": name,
        "rpc.response.status_code": code ?? "OK",
        ...(isError && { "error.type": code }),
      },
      isError,
    });
  }
}
