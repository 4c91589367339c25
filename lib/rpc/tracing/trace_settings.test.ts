import { expect, test } from "bun:test";
import { readTraceSettings, type Variables } from "./trace_settings.ts";

function read(env: Variables) {
  const warnings: string[] = [];
  const all = { OTEL_EXPORTER_OTLP_ENDPOINT: "http://127.0.0.1:4318", ...env };
  return { settings: readTraceSettings(all, (text) => warnings.push(text)), warnings };
}

test("the defaults are 1 %, the caller's decision and 5 s", () => {
  expect(read({})).toMatchObject({ settings: { share: 0.01, followsCaller: true, delayMs: 5000 }, warnings: [] });
});

test.each([
  ["OTEL_EXPORTER_OTLP_ENDPOINT", "http://localhost:4318/", "http://localhost:4318/v1/traces"],
  ["OTEL_EXPORTER_OTLP_ENDPOINT", " localhost:4318 ", "http://localhost:4318/v1/traces"],
  ["OTEL_EXPORTER_OTLP_ENDPOINT", "https://example.com/otlp", "https://example.com/otlp/v1/traces"],
  ["OTEL_EXPORTER_OTLP_ENDPOINT", "http://localhost/v1/traces", "http://localhost/v1/traces"],
  ["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://localhost/spans", "http://localhost/spans"],
])("%s=%s", (name, value, url) => expect(read({ [name]: value }).settings?.url.href).toBe(url));

test("a password in the endpoint becomes a header", () => {
  const { url, headers } = read({ OTEL_EXPORTER_OTLP_ENDPOINT: "http://me:a%40b@localhost" }).settings!;
  expect([url.href, headers.get("Authorization")]).toEqual(["http://localhost/v1/traces", `Basic ${btoa("me:a@b")}`]);
});

test.each<[Variables, object]>([
  [{ OTEL_TRACES_SAMPLER_ARG: "0.5" }, { share: 0.5, followsCaller: true }],
  [{ OTEL_TRACES_SAMPLER: "Always_On" }, { share: 1, followsCaller: false }],
  [{ OTEL_TRACES_SAMPLER: "parentbased_always_off" }, { share: 0, followsCaller: true }],
  [{ OTEL_RESOURCE_ATTRIBUTES: "a=b=c, service.name=x", OTEL_SERVICE_NAME: "y" }, {
    resource: { "a": "b=c", "service.name": "y" },
  }],
])("%j", (env, settings) => expect(read(env)).toMatchObject({ settings, warnings: [] }));

test.each<[Variables, boolean, number]>([
  [{ OTEL_SDK_DISABLED: "TRUE" }, false, 0],
  [{ OTEL_TRACES_EXPORTER: "none" }, false, 0],
  [{ OTEL_EXPORTER_OTLP_PROTOCOL: "grpc" }, false, 1],
  [{ OTEL_EXPORTER_OTLP_ENDPOINT: "ftp://me:secret@localhost" }, false, 1],
  [{ OTEL_EXPORTER_OTLP_HEADERS: "no name=secret" }, true, 1],
  [{ OTEL_TRACES_SAMPLER: "constructor" }, true, 1],
  [{ OTEL_TRACES_SAMPLER_ARG: "5%" }, true, 1],
])("%j: on is %p, with %d warnings", (env, isOn, count) => {
  const { settings, warnings } = read(env);
  expect([settings !== undefined, warnings.length]).toEqual([isOn, count]);
  expect(warnings.join()).not.toContain("secret");
});
