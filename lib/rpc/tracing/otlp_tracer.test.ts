import { expect, test } from "bun:test";
import { until } from "../testing/test_service.ts";
import { tracerFromEnvironment } from "./mod.ts";
import { ATTEMPTS_MAX, BATCH_SPANS, QUEUED_SPANS_MAX } from "./span_exporter.ts";
import type { Variables } from "./trace_settings.ts";

const TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736";
const SAMPLED = `00-${TRACE_ID}-00f067aa0ba902b7-01`;
const UNSAMPLED = `00-${TRACE_ID}-00f067aa0ba902b7-00`;
const AT_ONCE = { OTEL_BSP_SCHEDULE_DELAY: "0" };

type Export = { resourceSpans: [{ resource: object; scopeSpans: [{ spans: Record<string, unknown>[] }] }] };

/** A tracer and a collector of its own. Unless `env` says otherwise, only a full batch or the end sends anything. */
async function traced(env: Variables = {}, answer: () => Response | Promise<Response> = () => Response.json({})) {
  const requests: { path: string; headers: Headers; body: Export }[] = [];
  const collector = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    async fetch(request): Promise<Response> {
      const { headers, url } = request;
      const path = new URL(url).pathname;
      const bytes = new Uint8Array(await request.arrayBuffer());
      const plain = headers.get("Content-Encoding") === "gzip" ? Bun.gunzipSync(bytes) : bytes;
      requests.push({ path, headers, body: JSON.parse(Buffer.from(plain).toString()) });
      return answer();
    },
  });
  const logged: string[] = [];
  const usual = { OTEL_EXPORTER_OTLP_ENDPOINT: collector.url.href, OTEL_BSP_SCHEDULE_DELAY: "3600000" };
  const process = { service: "hello", instance: "hello@1", release: 2, log: (line: string) => logged.push(line) };
  const tracer =
    (await tracerFromEnvironment({ ...process, env: { OTEL_EXPORTER_OTLP_TIMEOUT: "3600000", ...usual, ...env } }))!;
  return {
    tracer,
    requests,
    logged,
    collector,
    batches: () => requests.map(({ body }) => body.resourceSpans[0].scopeSpans[0].spans),
    endSpans(count: number): void {
      for (let index = 0; index < count; index++) tracer.serve("hello", "greet", SAMPLED)!.end(undefined);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await tracer.close();
      await collector.stop(true);
    },
  };
}

test("without an endpoint there is no tracer", async () => {
  expect(await tracerFromEnvironment({ service: "a", instance: "a", release: undefined, env: {}, log: () => {} }))
    .toBeUndefined();
});

test("a span travels with hex ids and 64-bit integers as text", async () => {
  const env = { ...AT_ONCE, OTEL_EXPORTER_OTLP_HEADERS: "api-key=a%20b", OTEL_EXPORTER_OTLP_COMPRESSION: "gzip" };
  await using all = await traced(env);
  const span = all.tracer.serve("hello", "greet", SAMPLED)!;
  span.end("INTERNAL");
  await until(() => all.requests.length === 1);
  const { path, headers, body } = all.requests[0]!;
  expect([path, headers.get("Content-Type"), headers.get("api-key")]).toEqual([
    "/v1/traces",
    "application/json",
    "a b",
  ]);
  expect(JSON.stringify(body)).toContain(`{"key":"process.pid","value":{"intValue":"${process.pid}"}}`);
  expect(all.batches()).toMatchObject([[{
    traceId: TRACE_ID,
    spanId: span.traceparent.split("-")[2],
    parentSpanId: "00f067aa0ba902b7",
    name: "hello/greet",
    kind: 2,
    startTimeUnixNano: expect.stringMatching(/^\d{19}$/),
    status: { code: 2 },
  }]]);
});

test("a caller's decision is followed, and one new trace in a hundred is sampled", async () => {
  await using all = await traced();
  const sampledOf = (count: number, received?: string): number =>
    Array.from({ length: count }, () => all.tracer.serve("hello", "greet", received)).filter(Boolean).length;
  expect([sampledOf(1000, SAMPLED), sampledOf(1000, UNSAMPLED)]).toEqual([1000, 0]);
  // Nine standard deviations.
  expect(sampledOf(50_000)).toBeWithin(300, 700);
});

test("a full batch leaves at once, and the rest at the end", async () => {
  await using all = await traced();
  all.endSpans(BATCH_SPANS + 3);
  await until(() => all.requests.length === 1);
  await all.tracer.close();
  await until(() => all.requests.length === 2);
  expect(all.batches().map(({ length }) => length)).toEqual([BATCH_SPANS, 3]);
});

test("a batch is sent again after 429, 502, 503 and 504", async () => {
  const statuses = [429, 502, 503, 504, 200];
  await using all = await traced(
    AT_ONCE,
    () => new Response("", { status: statuses.shift()!, headers: { "Retry-After": "0" } }),
  );
  all.endSpans(1);
  await until(() => statuses.length === 0);
  expect(all.batches()).toEqual(Array(5).fill(all.batches()[0]));
  expect(all.logged).toEqual([]);
});

test.each([[400, 1], [500, 1], [307, 1], [503, ATTEMPTS_MAX]])(
  "status %d loses a batch after %d attempts",
  async (status, attempts) => {
    await using all = await traced(
      AT_ONCE,
      () => new Response("", { status, headers: { "Retry-After": "0", Location: "/" } }),
    );
    all.endSpans(2);
    await until(() => all.logged.length > 0);
    expect(all.requests).toHaveLength(attempts);
    expect(all.logged).toEqual([
      `warn: sending traces to ${all.collector.url.origin}: it answers with status ${status}. Spans lost so far: 2`,
    ]);
  },
);

test("a collector that hangs costs a bounded queue and one warning", async () => {
  const { promise: recovered, resolve: recover } = Promise.withResolvers<void>();
  await using all = await traced({}, () => recovered.then(() => Response.json({})));
  all.endSpans(BATCH_SPANS);
  await until(() => all.requests.length === 1);
  all.endSpans(2 * QUEUED_SPANS_MAX);
  expect(all.logged).toEqual([expect.stringContaining("the queue is full")]);
  recover();
  await until(() => all.batches().flat().length === BATCH_SPANS + QUEUED_SPANS_MAX);
  await all.tracer.close();
  expect(all.batches().flat()).toHaveLength(BATCH_SPANS + QUEUED_SPANS_MAX);
});

test.each<[number, object | string, string, number]>([
  [
    200,
    { partialSuccess: { rejectedSpans: "2", errorMessage: "over the quota" } },
    "rejects spans (over the quota)",
    2,
  ],
  [200, { partial_success: { rejected_spans: 99 } }, "rejects spans", 3],
  [200, { partialSuccess: { errorMessage: "use v2" } }, "warns (use v2)", 0],
  [400, { code: 3, message: "bad\nspan\x1b" }, "answers with status 400 (bad span\\u001b)", 3],
  [401, "sesame-42 is no key\n", "answers with status 401 (... is no key)", 3],
  [403, "<html>Forbidden</html>", "answers with status 403", 3],
  [400, "x".repeat(200_000), `answers with status 400 (${"x".repeat(300)}...)`, 3],
])("the log has the collector's reason, and the batch is not sent again: %#", async (status, body, told, lost) => {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  const env = { ...AT_ONCE, OTEL_EXPORTER_OTLP_HEADERS: "Authorization=Bearer%20sesame-42" };
  await using all = await traced(env, () => new Response(text, { status }));
  all.endSpans(3);
  await until(() => all.logged.length > 0);
  expect(all.logged).toEqual([
    `warn: sending traces to ${all.collector.url.origin}: it ${told}. Spans lost so far: ${lost}`,
  ]);
  expect(all.requests).toHaveLength(1);
});

test("losses after the last warning are counted at the end", async () => {
  await using all = await traced({}, () => Response.json({ partialSuccess: { rejectedSpans: 1 } }));
  all.endSpans(3 * BATCH_SPANS);
  await until(() => all.requests.length === 3);
  await all.tracer.close();
  expect(all.logged.map((line) => line.at(-1))).toEqual(["1", expect.stringMatching(/[23]/)]);
});
