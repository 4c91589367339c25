import { expect, test } from "bun:test";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { DEFAULT_LIMITS, serverLatencySummary } from "../../rpc/mod.ts";
import { type Endpoint, ServiceClient } from "../../rpc/routing/mod.ts";
import { until } from "../../rpc/testing/test_service.ts";
import { PROXY_METHODS } from "../proxy_protocol/mod.ts";
import { answerOf, headOf, httpFixtures, SCHEMA, type ServedHttp } from "./testing/served_http.ts";

const { serve } = httpFixtures();
const APP = {
  fetch: ({ url }: Request) =>
    url.endsWith("/events") ? new Response(new ReadableStream()) : new Response("a", { status: Number(url.slice(-3)) }),
};

function clientOf(...instances: ServedHttp[]): ServiceClient {
  const endpoints = instances.map(({ server }, index): Endpoint => ({
    id: `web@${index + 1}`,
    species: SCHEMA.species,
    release: 1,
    distance: 0,
    dial() {
      const [there, here] = memoryLinks();
      server.accept(there);
      return Promise.resolve(here);
    },
  }));
  const find = () => Promise.resolve(endpoints);
  return new ServiceClient("web", { list: find, find }, { schema: SCHEMA });
}

test("a status of 500 or more is an error of the service, and is neither logged, repeated nor held against an instance", async () => {
  const instances = [serve({ exported: APP }), serve({ exported: APP })];
  const client = clientOf(...instances);
  const get = (target: string) => answerOf(client.stream(PROXY_METHODS.get, [headOf("GET", target)]));
  for (let i = 0; i < 40; i++) expect(await get("/503")).toMatchObject({ text: "a", error: { code: "UNKNOWN" } });
  expect((await get("/404")).error).toBeUndefined();
  const [one, other] = instances.map(({ server }) => server.stats());
  expect([one!.calls + other!.calls, one!.errors + other!.errors]).toEqual([41, 40]);
  expect(instances.flatMap(({ lines }) => lines)).toEqual([]);
  for (const route of client.route().instances) expect(route).toMatchObject({ breaker: "closed", failures: 0 });
  await client.close();
});

test("a request that a program has refused goes to another instance", async () => {
  const client = clientOf(serve({ port: 1 }), serve({ exported: APP }));
  for (let i = 0; i < 4; i++) {
    const { status } = await answerOf(client.stream(PROXY_METHODS.request, [headOf("POST", "/200"), Buffer.from("a")]));
    expect(status).toBe(200);
  }
  await client.close();
});

test("the latency of a request is the time to its head", async () => {
  const web = serve({ exported: APP });
  const beganMs = performance.now();
  const parts = web.call("get", headOf("GET", "/events"));
  await parts.next();
  const headMs = performance.now() - beganMs;
  await until(() => performance.now() - beganMs > 2 * headMs);
  await parts.return();
  await until(() => web.server.stats().inFlight === 0);
  const [outcome] = web.server.totals().outcomes;
  expect(outcome).toMatchObject({ code: "OK", hasStreams: false });
  expect(outcome!.durations.sumMicros).toBeLessThanOrEqual(Math.ceil(headMs * 1000));
  expect(serverLatencySummary(web.server.stats().methods).p99Micros).toBeGreaterThan(0);
});

test("more open streams than a typed service allows hold up no request, and a drain does not count them as errors", async () => {
  const web = serve({ exported: APP });
  const count = DEFAULT_LIMITS.connectionCallsMax + 1;
  await Promise.all(Array.from({ length: count }, () => web.call("get", headOf("GET", "/events")).next()));
  expect((await web.get("/200")).status).toBe(200);
  expect(web.server.stats().inFlight).toBe(count);
  await web.server.drain(0);
  expect(web.server.stats()).toMatchObject({ inFlight: 0, errors: 0 });
});
