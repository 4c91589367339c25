import { expect, test } from "bun:test";
import { type Listing, statusOf } from "./service_listing.ts";
import { listed } from "./testing/cluster_states.ts";

function entries(listing: Listing, service: string): string[] | undefined {
  return listing.services.get(service)
    ?.map((entry) => `${entry.node.name} ${entry.node.host}:${entry.port} ${entry.instances} ${statusOf(entry)}`);
}

test("a node has one entry for all its instances of a service, at its gateway", () => {
  const listing = listed([
    { name: "pi", runs: ["hello", "hello", "gateway"] },
    { name: "vps", gateway: { host: "198.51.100.7", port: 80 }, runs: ["hello", "shop", "gateway"] },
  ]);
  expect([...listing.services.keys()]).toEqual(["cell", "hello", "shop"]);
  expect(entries(listing, "hello")).toEqual(["pi 192.0.2.1:8080 2 passing", "vps 198.51.100.7:80 1 passing"]);
  expect(entries(listing, "cell")).toEqual(["pi 192.0.2.1:8080 1 passing", "vps 198.51.100.7:80 1 passing"]);
});

test("instances of nodes without a gateway within reach are listed once, under this node's", () => {
  const loopback = { host: "127.0.0.1", port: 8080 };
  const listing = listed([
    { name: "pi", gateway: loopback },
    { name: "bare", gateway: false, runs: ["hello"] },
    { name: "shy", gateway: loopback, runs: ["hello"] },
    { name: "twin", address: "127.0.0.1:9044", gateway: { ...loopback, port: 8081 }, runs: ["hello"] },
  ]);
  expect(entries(listing, "hello")).toEqual(["pi 127.0.0.1:8080 2 passing", "twin 127.0.0.1:8081 1 passing"]);
  expect(entries(listing, "cell")).toHaveLength(2);
  expect(listing.nodes.map(({ host }) => host)).toEqual(["127.0.0.1", "192.0.2.2", "192.0.2.3", "127.0.0.1"]);
});

test("a service that no gateway leads to is not listed", () => {
  const listing = listed([{ name: "pi", gateway: false, runs: ["hello"] }, { name: "vps", runs: ["shop"] }]);
  expect([...listing.services.keys()]).toEqual(["cell", "shop"]);
});

test("an entry is as healthy as its best instance, and no healthier than its node", () => {
  const hello = (health: "up" | "degraded" | "down") => ({ service: "hello", health });
  const listing = listed([
    { name: "a", runs: [hello("down"), hello("up")] },
    { name: "b", runs: [hello("down"), hello("degraded")] },
    { name: "c", runs: [hello("down")] },
    { name: "d", state: "suspect", runs: [hello("up")] },
    { name: "e", state: "failed" },
    { name: "f", state: "left" },
  ]);
  expect(listing.services.get("hello")!.map(statusOf)).toEqual(["passing", "warning", "critical", "warning"]);
  expect(listing.nodes.map(({ check }) => check.status).slice(3)).toEqual(["warning", "critical"]);
});

test("a gateway that hangs gets no calls: its node's instances are listed under this node's", () => {
  const listing = listed([{ name: "pi" }, { name: "vps", runs: ["hello", { service: "gateway", health: "down" }] }]);
  expect(entries(listing, "hello")).toEqual(["pi 192.0.2.1:8080 1 passing"]);
  expect(entries(listing, "cell")).toEqual(["pi 192.0.2.1:8080 1 passing", "vps 192.0.2.2:8080 1 critical"]);
});

test("a sleeping service passes, since a call wakes it, and one that cannot start is critical", () => {
  const listing = listed([{ name: "pi" }], { deployed: ["broken", "lazy"], sleeping: ["lazy"] });
  expect(entries(listing, "lazy")).toEqual(["pi 192.0.2.1:8080 0 passing"]);
  expect(entries(listing, "broken")).toEqual(["pi 192.0.2.1:8080 0 critical"]);
});
