import { expect, test } from "bun:test";
import { MAPPING_MS, MAPPING_QUIET_MS, ROUTES_MAX, RouteTable } from "./member_route_table.ts";

const ADA = "aa".repeat(16);
const BOB = "bb".repeat(16);

test("a member is known by its first address and reached where it was heard from", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["192.0.2.7", "198.51.100.7"], 9044);
  expect(routes.resolve(ADA)).toBe("192.0.2.7:9044");
  routes.heard(ADA, "198.51.100.7:9044", 0);
  expect(routes.resolve(ADA)).toBe("198.51.100.7:9044");
});

test("a member that is heard only at another address is answered there, until it is heard at its own", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["192.168.1.10"], 9044);
  routes.heard(ADA, "203.0.113.1:40000", 0);
  expect([routes.resolve(ADA), routes.isHeardDirectly(ADA)]).toEqual(["203.0.113.1:40000", false]);
  routes.heard(ADA, "203.0.113.2:40001", 1);
  expect(routes.resolve(ADA)).toBe("203.0.113.2:40001");
  routes.heard(ADA, "192.168.1.10:9044", 2);
  routes.heard(ADA, "203.0.113.66:9044", 3);
  expect([routes.resolve(ADA), routes.isHeardDirectly(ADA)]).toEqual(["192.168.1.10:9044", true]);
});

test("a member with a name, and one that was heard by multicast, get no mapping", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["ada.example"], 9044);
  routes.heard(ADA, "203.0.113.1:9044", 0);
  routes.set(BOB, ["192.0.2.7"], 9044);
  routes.heardNearby(BOB, "192.0.2.8:9044", 0);
  expect(routes.hasMappings).toBe(false);
});

test("a quiet mapping is named for a refresh, and forgotten when it stays silent", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["192.168.1.10"], 9044);
  routes.heard(ADA, "203.0.113.1:40000", 0);
  expect(routes.sweepMappings(MAPPING_QUIET_MS - 1)).toEqual([]);
  expect(routes.sweepMappings(MAPPING_QUIET_MS)).toEqual([ADA]);
  expect(routes.sweepMappings(MAPPING_MS)).toEqual([]);
  expect(routes.resolve(ADA)).toBe("192.168.1.10:9044");
});

test("a member that does not answer is tried at its next address, and at the first after the last", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["192.0.2.7", "198.51.100.7"], 9044);
  routes.unanswered(ADA, 10_000);
  expect(routes.resolve(ADA)).toBe("198.51.100.7:9044");
  routes.unanswered(ADA, 10_000);
  expect(routes.resolve(ADA)).toBe("192.0.2.7:9044");
});

test("a new statement with the same addresses keeps what was found out; one with others begins anew", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["192.0.2.7", "198.51.100.7"], 9044);
  routes.unanswered(ADA, 10_000);
  routes.set(ADA, ["192.0.2.7", "198.51.100.7"], 9044);
  expect(routes.resolve(ADA)).toBe("198.51.100.7:9044");
  routes.set(ADA, ["192.0.2.7"], 9045);
  expect(routes.resolve(ADA)).toBe("192.0.2.7:9045");
  expect(routes.memberAt("198.51.100.7:9044")).toBeUndefined();
});

test("two members with one address do not take away each other's routes", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["127.0.0.1"], 9044);
  routes.set(BOB, ["127.0.0.1"], 9044);
  expect(routes.memberAt("127.0.0.1:9044")).toBe(BOB);
  routes.delete(ADA);
  expect(routes.memberAt("127.0.0.1:9044")).toBe(BOB);
  routes.delete(BOB);
  expect([routes.memberAt("127.0.0.1:9044"), routes.size]).toEqual([undefined, 0]);
});

test("an address from which a member was heard just now is not given up because something else got lost", () => {
  const routes = new RouteTable();
  routes.set(ADA, ["192.0.2.7", "198.51.100.7"], 9044);
  routes.heard(ADA, "198.51.100.7:9044", 5000);
  routes.unanswered(ADA, 6999);
  expect(routes.resolve(ADA)).toBe("198.51.100.7:9044");
  routes.unanswered(ADA, 7000);
  expect(routes.resolve(ADA)).toBe("192.0.2.7:9044");
});

test("routes are bounded: the one that changed least recently makes room, with all of its addresses", () => {
  const routes = new RouteTable();
  for (const [index, id] of [ADA, BOB].entries()) routes.set(id, [`192.0.2.${index}`, `10.0.0.${index}`], 1);
  for (let index = 1; index < ROUTES_MAX; index++) routes.set(`node ${index}`, [`${index}.example`], 1);
  expect(routes.size).toBe(ROUTES_MAX);
  expect(["192.0.2.0:1", "10.0.0.0:1", "10.0.0.1:1"].map((address) => routes.memberAt(address))).toEqual([
    undefined,
    undefined,
    BOB,
  ]);
});

test("members with one private address behind two routers are each reached at their own mapping", () => {
  const routes = new RouteTable();
  for (const id of [ADA, BOB]) routes.set(id, ["192.168.1.10"], 9044);
  routes.heard(ADA, "203.0.113.1:9044", 0);
  routes.heard(BOB, "203.0.113.2:9044", 0);
  expect([routes.resolve(ADA), routes.resolve(BOB)]).toEqual(["203.0.113.1:9044", "203.0.113.2:9044"]);
});
