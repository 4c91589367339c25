import { expect, test } from "bun:test";
import { answererOf, SelectedListing } from "./consul_responses.ts";
import { readConsulQuery } from "./consul_query.ts";
import { listed } from "./testing/cluster_states.ts";

const listing = listed([
  { name: "pi", runs: ["hello", "hello", "secret"] },
  { name: "sick", runs: [{ service: "hello", health: "degraded" }] },
  { name: "vps", region: "us", runs: ["hello"] },
]);

function get<T>(target: string): T {
  const url = new URL(target, "http://localhost");
  const { selection } = readConsulQuery(url.searchParams);
  return answererOf(url.pathname)(new SelectedListing(listing, selection, (name) => name !== "secret"), 8500) as T;
}

const nodesOf = (target: string): string[] => get<{ Node: { Node: string } }[]>(target).map(({ Node }) => Node.Node);
const waitOf = (text: string): number => readConsulQuery(new URLSearchParams({ wait: text })).waitMs;

test("an entry of the health list has a node, a service and the checks of both", () => {
  expect(get<unknown[]>("/v1/health/service/hello")[0]).toMatchObject({
    Node: {
      ID: "00000000-0000-0000-0000-000000000001",
      Node: "pi",
      Address: "192.0.2.1",
      Datacenter: "dc1",
      TaggedAddresses: { lan: "192.0.2.1" },
      Meta: { region: "eu", zone: "a" },
    },
    Service: {
      ID: "hello",
      Service: "hello",
      Tags: ["region-eu", "zone-a"],
      Address: "192.0.2.1",
      Port: 8080,
      Meta: { instances: "2" },
      Weights: { Passing: 1, Warning: 1 },
    },
    Checks: [
      { Node: "pi", CheckID: "serfHealth", Status: "passing", ServiceID: "" },
      {
        Node: "pi",
        CheckID: "service:hello",
        ServiceID: "hello",
        ServiceName: "hello",
        Output: "Instances up: 2 of 2",
      },
    ],
  });
});

test("the catalog lists a service in the order of the health list", () => {
  const entries = get<{ Node: string }[]>("/v1/catalog/service/hello");
  expect(entries.map(({ Node }) => Node)).toEqual(nodesOf("/v1/health/service/hello"));
  expect(entries[0]).toMatchObject({
    ServiceID: "hello",
    ServiceName: "hello",
    ServicePort: 8080,
    NodeMeta: { zone: "a" },
  });
});

test.each([
  ["hello?stale&consistent=&cached&dc=dc1&near=_agent&ns=default&filter=", ["pi", "sick", "vps"]],
  ["Hello/?passing=false", ["pi", "sick", "vps"]],
  ["hello?passing", ["pi", "vps"]],
  ["hello?passing=1", ["pi", "vps"]],
  ["hello?passing=True&tag=region-eu", ["pi"]],
  ["hello?tag=zone-a&tag=REGION-US", ["vps"]],
  ["hello?tag=region-eu&tag=region-us", []],
  ["hello?node-meta=region:us&node-meta=zone:a", ["vps"]],
  ["hello?node-meta=region", []],
  ["nobody", []],
  ["__proto__", []],
  ["secret", []],
])("/v1/health/service/%s", (target, nodes) => expect(nodesOf(`/v1/health/service/${target}`)).toEqual(nodes));

test("the other paths answer", () => {
  expect(get("/v1/agent/self")).toMatchObject({ Config: { Datacenter: "dc1", NodeName: "pi" } });
  expect(get("/v1/catalog/services?node-meta=region:us")).toMatchObject({ hello: ["region-us", "zone-a"] });
  expect([get("/v1/catalog/datacenters"), get("/v1/status/leader/")]).toEqual([["dc1"], "192.0.2.1:8500"]);
  expect(get("/v1/catalog/nodes")).toHaveLength(3);
  expect(get("/v1/health/state/any")).toHaveLength(9);
  expect(get("/v1/health/state/warning")).toMatchObject([{ Node: "sick", ServiceName: "hello" }]);
  expect(get("/v1/catalog/node/nobody")).toBeNull();
});

test.each(["agent/services", "catalog/services", "catalog/node/pi", "health/node/pi", "health/state/any"])(
  "%s leaves out a service that the token may not see",
  (path) => {
    const text = JSON.stringify(get(`/v1/${path}`));
    expect([text.includes("hello"), text.includes("secret")]).toEqual([true, false]);
  },
);

test.each([
  ["/v1/catalog/services?filter=ServiceName==hello", "filter is not supported"],
  ["/v1/catalog/services?filter=&filter=x", "filter is not supported"],
  ["/v1/catalog/services?peer=other", "peer is not supported"],
  ["/v1/catalog/services?dc=dc2", 'dc: expected dc1, the only one, found "dc2"'],
  ["/v1/catalog/services?index=-1", "index: expected the number in X-Consul-Index"],
  ["/v1/catalog/services?wait=5", "wait: expected a duration with its unit"],
  [`/v1/catalog/services?${Array.from({ length: 65 }, (_, n) => `tag=${n}`).join("&")}`, "tag: expected at most 64"],
  ["/v1/health/service/hello?passing=maybe", "passing: expected true or false"],
  ["/v1/health/service/", "expected a name"],
  ["/v1/health/state/fine", "expected any, passing, warning, critical"],
  ["/v1/kv/key", "Cell answers a read-only part of Consul's API"],
])("%s is an error", (target, message) => expect(() => get(target)).toThrow(message));

test("a wait is read as Go writes it, 5 minutes by default and 10 at most", () => {
  expect(["120000ms", "1m30s", "5m0s", "", "0s", "2h"].map(waitOf))
    .toEqual([120_000, 90_000, 300_000, 300_000, 300_000, 600_000]);
});
