import type { OtlpTracer, TracedProcess } from "./otlp_tracer.ts";

/** The tracer of a process; undefined unless its environment names a collector. Wrong settings are warnings in its log. */
export async function tracerFromEnvironment(traced: TracedProcess): Promise<OtlpTracer | undefined> {
  const { env } = traced;
  if (!env["OTEL_EXPORTER_OTLP_ENDPOINT"] && !env["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"]) return undefined;
  const { OtlpTracer } = await import("./otlp_tracer.ts");
  return OtlpTracer.of(traced);
}
